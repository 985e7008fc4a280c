// SPDX-License-Identifier: Apache-2.0
// Parses numbers in text. No function accepts white space or a plus sign.
#pragma once

#include <charconv>
#include <cstdint>
#include <limits>
#include <optional>
#include <string_view>

#include "base/bytes.h"

namespace gantry {

// Returns nullopt unless the number fills `text` and fits into T.
template <class T>
std::optional<T> parse_integer(std::string_view text, int base = 10) {
  T value{};
  const auto [stop, error] = std::from_chars(text.begin(), text.end(), value, base);
  return error == std::errc() && stop == text.end() ? std::optional(value) : std::nullopt;
}

// Removes the number at the start of `text` and returns it. Returns nullopt if there is none.
template <class T>
std::optional<T> take_leading_number(std::string_view& text) {
  T value{};
  const auto [stop, error] = std::from_chars(text.begin(), text.end(), value);
  if (error != std::errc()) return std::nullopt;
  text = {stop, text.end()};
  return value;
}

// Returns the number at the start of `text`, or `fallback` if there is none.
template <class T>
T leading_number(std::string_view text, T fallback = {}) {
  return take_leading_number<T>(text).value_or(fallback);
}

// Removes a number and the separator that follows it from `text`. Fails if either is missing.
template <class T>
bool take_separated(std::string_view& text, T& out) {
  const auto value = take_leading_number<T>(text);
  if (!value || text.empty()) return false;
  text.remove_prefix(1);
  out = *value;
  return true;
}

template <class T>
[[gnu::noinline]] bool read_any_decimal(std::string_view text, T& out) {
  const auto value = parse_integer<T>(text);
  out = value.value_or(out);
  return value.has_value();
}

// Like parse_integer(), but faster for short texts. Leaves `out` unchanged if it returns false.
template <class T>
bool read_decimal(std::string_view text, T& out) {
  const char* at = text.data();
  const char* const end = at + text.size();
  if (at == end || text.size() > std::numeric_limits<T>::digits10 || *at == '-')
    return read_any_decimal(text, out);
  std::uint64_t value = 0;
  if (text.size() >= 8) {
    // Converts eight digits at once, by merging neighbours into pairs, fours and then the whole.
    constexpr std::uint64_t kEach = 0x0101010101010101;
    value = load_raw<std::uint64_t>(at) ^ (kEach * '0');
    if (((value | (value + kEach * 6)) & (kEach * 0xF0)) != 0) return false;
    value = (value * 10 + (value >> 8U)) & 0x00FF00FF00FF00FF;
    value = (value * 100 + (value >> 16U)) & 0x0000FFFF0000FFFF;
    value = (value * 10000 + (value >> 32U)) & 0xFFFFFFFF;
    at += 8;
  }
  for (; at != end; ++at) {
    const auto digit = static_cast<unsigned>(*at - '0');
    if (digit > 9) return false;
    value = value * 10 + digit;
  }
  out = static_cast<T>(value);
  return true;
}

}  // namespace gantry
