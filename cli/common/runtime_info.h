// SPDX-License-Identifier: Apache-2.0
// Reads the key-value pairs that a broker reports about itself (GET_BROKER_RUNTIME_INFO).
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "base/decimal.h"

namespace gantry::cli {

using RuntimeInfo = std::map<std::string, std::string, std::less<>>;

inline std::string_view value_of(const RuntimeInfo& info, std::string_view key) {
  const auto found = info.find(key);
  return found == info.end() ? std::string_view{} : std::string_view(found->second);
}

// The first number of a text such as "12.5 11.0 10.8" (windows of 10, 60 and 600 seconds); 0 if
// there is none.
inline double number_of(const RuntimeInfo& info, std::string_view key) {
  return leading_number<double>(value_of(info, key));
}

}  // namespace gantry::cli
