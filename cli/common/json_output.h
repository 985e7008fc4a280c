// SPDX-License-Identifier: Apache-2.0
// Output for programs. Include from .cc files only.
#pragma once

#include <algorithm>
#include <nlohmann/json.hpp>
#include <ostream>
#include <string>
#include <string_view>

#include "cli/common/context.h"

namespace gantry::cli {

// Members come out in the order in which they were set.
using Json = nlohmann::ordered_json;

// Bytes that are not UTF-8 become U+FFFD: the output is always valid.
inline std::string to_line(const Json& document) {
  return document.dump(-1, ' ', false, Json::error_handler_t::replace);
}

inline void print_json(Context& context, const Json& document) {
  context.env.out << document.dump(2, ' ', false, Json::error_handler_t::replace) << '\n';
}

// The value of a "kind" key for a state's name: "filtered out" becomes "filtered-out".
inline std::string json_kind(std::string_view name) {
  std::string kind(name);
  std::ranges::replace(kind, ' ', '-');
  return kind;
}

}  // namespace gantry::cli
