// SPDX-License-Identifier: Apache-2.0
// The value of the property __GANTRY_DEDUP (docs/internals/formats/consume-queue.md). Unlike
// hexadecimal digits, its letters convert without a loop.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "base/bytes.h"

namespace gantry::storage {

class DigestText {
 public:
  explicit DigestText(std::uint64_t digest) {
    store_be<std::uint64_t>(letters_.data(), (digest >> 4U & kNibbles) + kFirstLetters);
    store_be<std::uint64_t>(letters_.data() + 8, (digest & kNibbles) + kFirstLetters);
  }
  std::string_view view() const { return {letters_.data(), letters_.size()}; }

  // Malformed text gives an arbitrary digest. That is harmless, as a digest only finds candidates.
  static std::uint64_t parse(std::string_view text) {
    if (text.size() != kLetters) return 0;
    const auto nibbles = [](const char* at) {
      return (load_be<std::uint64_t>(at) - kFirstLetters) & kNibbles;
    };
    return nibbles(text.data()) << 4U | nibbles(text.data() + 8);
  }

 private:
  static constexpr std::size_t kLetters = 16;
  static constexpr std::uint64_t kNibbles = 0x0F0F0F0F0F0F0F0FU;
  static constexpr std::uint64_t kFirstLetters = 0x6161616161616161U;  // "aaaaaaaa"
  std::array<char, kLetters> letters_{};
};

}  // namespace gantry::storage
