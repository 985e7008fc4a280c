// SPDX-License-Identifier: Apache-2.0
// The memory of a frame that arrives slowly.
#include "net/frame_input.h"

#include <gtest/gtest.h>

#include <array>
#include <set>

#include "base/bytes.h"

namespace gantry::net {
namespace {

constexpr std::uint32_t kFrameBytes = 8U << 20;

struct Trickle final : FrameSource {
  std::size_t receive(std::span<char> room) override {
    if (sent == 0) store_be(room.data(), kFrameBytes - 4);
    const std::size_t bytes = std::min<std::size_t>(room.size(), 1400);
    sent += bytes;
    return bytes;
  }
  std::size_t consume(std::span<char> bytes) override {
    is_complete = bytes.size() == kFrameBytes;
    return is_complete ? kFrameBytes : 0;
  }
  bool reading() const override { return !is_complete; }
  bool is_open() const override { return true; }

  std::size_t sent = 0;
  bool is_complete = false;
};

TEST(FrameInput, ALargeFrameIsCopiedOnlyWhenItsMemoryDoubles) {
  constexpr std::size_t kStep = 64U << 10;
  FrameInput input(kStep);
  Trickle peer;
  std::array<char, kStep> shared{};
  std::set<std::size_t> sizes;
  while (!peer.is_complete) {
    input.read(peer, shared, 1);
    ASSERT_LE(input.memory(), 2 * peer.sent + kStep);
    sizes.insert(input.memory());
  }
  EXPECT_LE(sizes.size(), 10U);
}

}  // namespace
}  // namespace gantry::net
