// SPDX-License-Identifier: Apache-2.0
// The topics that hold the messages of a light message queue, as up to three hashes in one word. A
// collision only retains the queue for longer. With a fourth topic, the set becomes unknown. Plain
// value; it is stored.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "base/crc32.h"

namespace gantry::state {

struct SourceTopics {
  static constexpr unsigned kHashBits = 21;
  static constexpr std::uint32_t kHashMax = (1U << kHashBits) - 1;

  std::uint64_t bits = 0;

  static std::uint32_t hash(std::string_view topic) { return 1 + crc32(topic) % kHashMax; }
  bool is_known() const { return bits != 0; }
  // Unused slots are 0.
  std::array<std::uint32_t, 3> hashes() const {
    const auto slot = [this](unsigned i) {
      return static_cast<std::uint32_t>(bits >> (i * kHashBits)) & kHashMax;
    };
    return {slot(0), slot(1), slot(2)};
  }
  bool contains(std::uint32_t hash) const {
    const auto [first, second, third] = hashes();
    return hash == first || hash == second || hash == third;
  }
  void add(std::uint32_t hash) {
    if (is_known() && !contains(hash)) bits = hashes().back() != 0 ? 0 : bits << kHashBits | hash;
  }
};

}  // namespace gantry::state
