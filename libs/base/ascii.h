// SPDX-License-Identifier: Apache-2.0
// ASCII text: trimming, comparison without regard to case, and the one parser for booleans.
#pragma once

#include <algorithm>
#include <optional>
#include <string_view>

namespace gantry {

constexpr std::string_view trim(std::string_view text, std::string_view blanks = " \t\r\n") {
  text.remove_prefix(std::min(text.find_first_not_of(blanks), text.size()));
  return text.substr(0, text.find_last_not_of(blanks) + 1);
}

// Like Java's String.trim(), which also removes control characters.
constexpr std::string_view java_trim(std::string_view text) {
  const auto is_blank = [](char c) { return static_cast<unsigned char>(c) <= ' '; };
  while (!text.empty() && is_blank(text.front())) text.remove_prefix(1);
  while (!text.empty() && is_blank(text.back())) text.remove_suffix(1);
  return text;
}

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
