// SPDX-License-Identifier: Apache-2.0
// Estimates of memory use, including allocator overhead. They depend only on sizes, so an entry
// counts the same when it is added to a table and when it is removed.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace gantry::memory {

// The overhead of a map or set per entry.
inline constexpr std::size_t kNodeBytes = 48;

// The heap memory of a std::string.
constexpr std::size_t text_bytes(std::string_view text) {
  constexpr std::size_t kInlineBytes = 15, kBlockBytes = 24;
  return text.size() <= kInlineBytes ? 0 : text.size() + kBlockBytes;
}

// An entry of a map or set with this key, without its value.
constexpr std::size_t key_bytes(std::string_view key) {
  return kNodeBytes + sizeof(std::string) + text_bytes(key);
}

// An entry of a map from text to text.
constexpr std::size_t pair_bytes(std::string_view key, std::string_view value) {
  return key_bytes(key) + sizeof(std::string) + text_bytes(value);
}

}  // namespace gantry::memory
