// SPDX-License-Identifier: Apache-2.0
// Serializes JSON for a response, replacing invalid UTF-8. Strings from other processes can contain
// such bytes, which would make a plain dump() throw.
#pragma once

#include <nlohmann/json.hpp>
#include <string>

namespace gantry::broker {

inline std::string json_text(const nlohmann::json& json, int indent = -1) {
  return json.dump(indent, ' ', false, nlohmann::json::error_handler_t::replace);
}

}  // namespace gantry::broker
