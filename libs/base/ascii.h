// SPDX-License-Identifier: Apache-2.0
// Words that are compared without regard to case, and the one parser for booleans.
#pragma once

#include <algorithm>
#include <optional>
#include <string_view>

namespace gantry {

constexpr char to_lower_ascii(char c) {
  return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
}

constexpr bool equal_ignoring_case(std::string_view a, std::string_view b) {
  return std::ranges::equal(a, b, {}, to_lower_ascii, to_lower_ascii);
}

// "true" or "false" in any case; nullopt for any other text.
constexpr std::optional<bool> parse_bool(std::string_view text) {
  if (equal_ignoring_case(text, "true")) return true;
  if (equal_ignoring_case(text, "false")) return false;
  return std::nullopt;
}

// For booleans on the wire. RocketMQ reads them with Java's Boolean.parseBoolean.
constexpr bool is_true(std::string_view text) { return parse_bool(text) == true; }

}  // namespace gantry
