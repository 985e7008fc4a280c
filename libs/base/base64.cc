// SPDX-License-Identifier: Apache-2.0
#include "base/base64.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace gantry {
namespace {

constexpr std::string_view kDigits =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
constexpr int kBitsPerDigit = 6;

std::size_t value_of(char digit) {
  if (digit == '+') return 62;
  if (digit == '/') return 63;
  return kDigits.find(digit);
}

}  // namespace

std::string to_base64_url(std::string_view bytes) {
  const auto byte = [bytes](std::size_t at) -> std::uint32_t {
    return at < bytes.size() ? static_cast<unsigned char>(bytes[at]) : 0;
  };
  std::string text((bytes.size() + 2) / 3 * 4, '\0');
  char* out = text.data();
  for (std::size_t at = 0; at < bytes.size(); at += 3) {
    const std::uint32_t bits = byte(at) << 16 | byte(at + 1) << 8 | byte(at + 2);
    *out++ = kDigits[bits >> 18];
    *out++ = kDigits[(bits >> 12) & 63];
    *out++ = kDigits[(bits >> 6) & 63];
    *out++ = kDigits[bits & 63];
  }
  text.resize((bytes.size() * 8 + kBitsPerDigit - 1) / kBitsPerDigit);
  return text;
}

std::string to_base64(std::string_view bytes) {
  std::string text = to_base64_url(bytes);
  std::ranges::replace(text, '-', '+');
  std::ranges::replace(text, '_', '/');
  text.resize((text.size() + 3) / 4 * 4, '=');
  return text;
}

std::optional<std::string> from_base64(std::string_view text) {
  while (text.ends_with('=')) text.remove_suffix(1);
  std::string bytes;
  std::uint32_t bits = 0;
  int count = 0;
  for (const char digit : text) {
    const std::size_t value = value_of(digit);
    if (value == std::string_view::npos) return std::nullopt;
    bits = (bits << kBitsPerDigit) | static_cast<std::uint32_t>(value);
    count += kBitsPerDigit;
    if (count < 8) continue;
    count -= 8;
    bytes += static_cast<char>((bits >> count) & 255);
  }
  return bytes;
}

}  // namespace gantry
