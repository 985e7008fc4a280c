// SPDX-License-Identifier: Apache-2.0
// JSON as the text of an answer. Some of it comes from other processes and may not be UTF-8, for
// which a plain dump() throws.
#pragma once

#include <nlohmann/json.hpp>
#include <string>

namespace gantry::broker {

inline std::string json_text(const nlohmann::json& json, int indent = -1) {
  return json.dump(indent, ' ', false, nlohmann::json::error_handler_t::replace);
}

}  // namespace gantry::broker
