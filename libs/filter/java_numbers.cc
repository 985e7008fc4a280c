// SPDX-License-Identifier: Apache-2.0
#include "filter/java_numbers.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdlib>
#include <limits>
#include <string>

namespace gantry::filter {
namespace {

// The digit zero of each script in Unicode's basic multilingual plane.
constexpr auto kZeros = std::to_array<std::uint32_t>(
    {0x30,   0x660,  0x6F0,  0x7C0,  0x966,  0x9E6,  0xA66,  0xAE6,  0xB66,  0xBE6,
     0xC66,  0xCE6,  0xD66,  0xDE6,  0xE50,  0xED0,  0xF20,  0x1040, 0x1090, 0x17E0,
     0x1810, 0x1946, 0x19D0, 0x1A80, 0x1A90, 0x1B50, 0x1BB0, 0x1C40, 0x1C50, 0xA620,
     0xA8D0, 0xA900, 0xA9D0, 0xA9F0, 0xAA50, 0xABF0, 0xFF10});

// Removes a leading sign. Returns true if it was a minus.
bool take_sign(std::string_view& text) {
  const bool is_negative = text.starts_with('-');
  if (is_negative || text.starts_with('+')) text.remove_prefix(1);
  return is_negative;
}

// Removes one UTF-8 character, and returns its value if it is a digit.
std::optional<std::int64_t> take_digit(std::string_view& text) {
  std::uint32_t point = static_cast<unsigned char>(text.front());
  const std::size_t size = point < 0x80 ? 1 : point < 0xE0 ? 2 : 3;
  if (size > text.size() || point >= 0xF0) return std::nullopt;
  if (size > 1) point &= 0x1FU;
  for (const char byte : text.substr(1, size - 1))
    point = point << 6U | (static_cast<unsigned char>(byte) & 0x3FU);
  text.remove_prefix(size);
  for (const std::uint32_t zero : kZeros) {
    if (point - zero < 10) return point - zero;
  }
  return std::nullopt;
}

std::optional<double> unsigned_double(std::string_view text) {
  if (text == "NaN") return std::numeric_limits<double>::quiet_NaN();
  if (text == "Infinity") return std::numeric_limits<double>::infinity();
  if (!text.empty() && std::string_view("dDfF").contains(text.back())) text.remove_suffix(1);
  if (text.empty() || !std::string_view("0123456789.").contains(text.front())) return std::nullopt;
  double value = 0;
  const auto [rest, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error == std::errc() && rest == text.data() + text.size()) return value;
  // Use strtod() only for hexadecimal, which needs an exponent, and for values out of range, which
  // give infinity or zero.
  if (text.find_first_of("pP") == text.npos && error != std::errc::result_out_of_range)
    return std::nullopt;
  const std::string terminated(text);
  char* end = nullptr;
  value = std::strtod(terminated.c_str(), &end);
  return end == terminated.data() + terminated.size() ? std::optional(value) : std::nullopt;
}

}  // namespace

std::optional<std::int64_t> parse_java_long(std::string_view text) {
  const bool is_negative = take_sign(text);
  if (text.empty()) return std::nullopt;
  std::int64_t value = 0;
  while (!text.empty()) {
    const auto digit = take_digit(text);
    if (!digit || __builtin_mul_overflow(value, 10, &value) ||
        __builtin_add_overflow(value, is_negative ? -*digit : *digit, &value)) {
      return std::nullopt;
    }
  }
  return value;
}

std::optional<double> parse_java_double(std::string_view text) {
  const auto is_space = [](char c) { return static_cast<unsigned char>(c) <= ' '; };
  while (!text.empty() && is_space(text.front())) text.remove_prefix(1);
  while (!text.empty() && is_space(text.back())) text.remove_suffix(1);
  const bool is_negative = take_sign(text);
  const auto value = unsigned_double(text);
  return value && is_negative ? -*value : value;
}

}  // namespace gantry::filter
