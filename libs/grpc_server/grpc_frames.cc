// SPDX-License-Identifier: Apache-2.0
#include "grpc_server/grpc_frames.h"

#include <fmt/core.h>

#include "base/bytes.h"
#include "base/decimal.h"

namespace gantry::grpc_server {

char* append_frame(std::string& frames, std::size_t message_bytes) {
  const std::size_t at = frames.size();
  frames.resize(at + kPrefixBytes + message_bytes);
  store_be<std::uint32_t>(frames.data() + at + 1, static_cast<std::uint32_t>(message_bytes));
  return frames.data() + at + kPrefixBytes;
}

std::optional<std::string_view> take_frame(std::string_view& frames) {
  if (frames.size() < kPrefixBytes) return std::nullopt;
  const std::size_t size = load_be<std::uint32_t>(frames.data() + 1);
  if (frames.size() - kPrefixBytes < size) return std::nullopt;
  const std::string_view message = frames.substr(kPrefixBytes, size);
  frames.remove_prefix(kPrefixBytes + size);
  return message;
}

std::optional<std::int64_t> parse_timeout_ms(std::string_view text) {
  if (text.size() < 2) return std::nullopt;
  std::uint32_t number = 0;
  if (!read_decimal(text.substr(0, text.size() - 1), number)) return std::nullopt;
  const std::int64_t count = number;
  switch (text.back()) {
    case 'H':
      return count * 3'600'000;
    case 'M':
      return count * 60'000;
    case 'S':
      return count * 1000;
    case 'm':
      return count;
    case 'u':
      return count / 1000;
    case 'n':
      return count / 1'000'000;
    default:
      return std::nullopt;
  }
}

std::string percent_encoded(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (c >= ' ' && c <= '~' && c != '%') {
      out += c;
    } else {
      out += fmt::format("%{:02X}", static_cast<unsigned char>(c));
    }
  }
  return out;
}

}  // namespace gantry::grpc_server
