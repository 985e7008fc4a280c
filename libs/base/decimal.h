// SPDX-License-Identifier: Apache-2.0
// Parses decimal numbers on hot paths.
#pragma once

#include <charconv>
#include <cstdint>
#include <limits>
#include <string_view>

#include "base/bytes.h"

namespace gantry {

template <class T>
[[gnu::noinline]] bool read_any_decimal(std::string_view text, T& out) {
  const auto [stop, error] = std::from_chars(text.data(), text.data() + text.size(), out);
  return error == std::errc() && stop == text.data() + text.size();
}

// Like std::from_chars, but the number must fill `text`. Returns false otherwise.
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
