// SPDX-License-Identifier: Apache-2.0
// What connections hold together has a bound, and whoever goes on does not pay for it.
#include "net/buffer_budget.h"

#include <gtest/gtest.h>

#include <chrono>
#include <deque>

#include "base/bytes.h"
#include "net_test_util.h"
#include "tests/support/log_lines.h"

namespace gantry::net {
namespace {

using std::chrono::milliseconds;

class Holder final : public BufferHolder {
 public:
  explicit Holder(BufferBudget& budget) : budget_(budget) {}
  ~Holder() override { hold(0, milliseconds(0)); }
  Holder(const Holder&) = delete;
  Holder& operator=(const Holder&) = delete;

  void hold(std::size_t bytes, milliseconds stuck_for) {
    bytes_ = bytes;
    stuck_for_ = stuck_for;
    budget_.note(*this, bytes);
  }
  void hold_empty(std::size_t bytes) {
    empty_ = true;
    hold(bytes, milliseconds(0));
  }
  Stuck stuck(Time /*now*/) const override { return {.bytes = bytes_, .time = stuck_for_}; }
  void shrink() override {
    if (empty_) hold(0, milliseconds(0));
  }
  void drop() override {
    dropped = true;
    hold(0, milliseconds(0));
  }
  bool dropped = false;

 private:
  BufferBudget& budget_;
  std::size_t bytes_ = 0;
  milliseconds stuck_for_{0};
  bool empty_ = false;
};

TEST(BufferBudget, WhoHoldsMostForLongestGoesFirst) {
  BufferBudget budget(1000);
  Holder large(budget), old(budget), innocent(budget), last(budget);
  large.hold(500, milliseconds(20));
  old.hold(200, milliseconds(900));
  innocent.hold(290, milliseconds(1));
  EXPECT_FALSE(large.dropped || old.dropped || innocent.dropped);
  last.hold(100, milliseconds(1));
  EXPECT_TRUE(old.dropped);
  EXPECT_TRUE(large.dropped) << "an eighth is free afterwards";
  EXPECT_FALSE(innocent.dropped);
  EXPECT_FALSE(last.dropped);
  EXPECT_EQ(budget.bytes(), 390U);
  EXPECT_EQ(budget.dropped(), 2U);
}

TEST(BufferBudget, MemoryThatHoldsNothingIsGivenBackFirst) {
  BufferBudget budget(1000);
  Holder drained(budget), busy(budget);
  drained.hold_empty(600);
  busy.hold(500, milliseconds(900));
  EXPECT_FALSE(busy.dropped);
  EXPECT_EQ(budget.bytes(), 500U);
}

TEST(BufferBudget, RoomIsMadeAtTheCostOfThoseThatDoNotMove) {
  BufferBudget budget(1000);
  Holder moving(budget), stuck(budget);
  moving.hold(900, milliseconds(100));
  EXPECT_TRUE(budget.ensure_capacity(100));
  EXPECT_FALSE(budget.ensure_capacity(200)) << "it will go on";
  EXPECT_FALSE(moving.dropped);
  moving.hold(400, milliseconds(100));
  BufferBudget other(1000);
  Holder dead(other);
  dead.hold(900, milliseconds(5000));
  EXPECT_TRUE(other.ensure_capacity(200));
  EXPECT_TRUE(dead.dropped);
}

std::string begin_of_frame(std::size_t frame, std::size_t sent) {
  std::string bytes(sent, '\0');
  store_be(bytes.data(), static_cast<std::uint32_t>(frame - 4));
  store_be(bytes.data() + 4, std::uint32_t{8});
  return bytes;
}

TEST(BufferBudget, FramesThatDoNotEndStopNobodyElse) {
  constexpr std::size_t kMax = 16U << 20;
  testing::LogLines log;
  BufferBudget budget(kMax);
  RemotingServerOptions options;
  options.buffers = &budget;
  TestServer server(options);
  RawPeer innocent(server.port());
  const std::string half = begin_of_frame(8U << 20, 4U << 20);
  std::deque<RawPeer> hanging;
  for (int i = 0; i < 12; ++i) {
    // A peer hangs only once the server has read all that it sent. Until then it counts as moving.
    const std::uint64_t all_read = server.stats().bytes_in + half.size();
    hanging.emplace_back(server.port()).send(half);
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(20);
    while (server.stats().bytes_in < all_read)
      ASSERT_LT(std::chrono::steady_clock::now(), deadline);
    innocent.send(request(10, i, std::string(1U << 20, 'x')));
    ASSERT_EQ(innocent.receive().body.size(), 1U << 20) << i;
  }
  EXPECT_TRUE(server.handler.closed.wait_for(1));
  EXPECT_NE(log.line_with("needed too much memory"), "");
  server.run([&] { EXPECT_LE(budget.bytes(), kMax); });
}

TEST(BufferBudget, AnswersThatNobodyReadsStopNobodyElse) {
  constexpr std::size_t kMax = 64U << 20;
  BufferBudget budget(kMax);
  RemotingServerOptions options;
  options.buffers = &budget;
  TestServer server(options);
  server.handler.on_request_do = [](Connection& connection, protocol::CommandView& view) {
    auto answer = protocol::Command::response(0);
    answer.opaque = view.opaque;
    answer.body.assign(view.code == 11 ? 12U << 20 : 4, 'x');
    connection.send(answer);
  };
  RawPeer innocent(server.port());
  std::deque<RawPeer> deaf;
  for (int i = 0; i < 12; ++i) {
    deaf.emplace_back(server.port(), 4096).send(request(11, i));
    innocent.send(request(10, i));
    ASSERT_EQ(innocent.receive().opaque, i);
  }
  EXPECT_TRUE(server.handler.closed.wait_for(1));
  server.run([&] { EXPECT_LE(budget.bytes(), kMax); });
}

TEST(BufferBudget, NothingIsLeftWhenAllHaveGone) {
  BufferBudget budget(64U << 20);
  RemotingServerOptions options;
  options.buffers = &budget;
  TestServer server(options);
  {
    RawPeer hanging(server.port());
    hanging.send(begin_of_frame(8U << 20, 1U << 20));
    RawPeer busy(server.port());
    busy.send(request(10, 1, std::string(100'000, 'x')));
    EXPECT_EQ(busy.receive().body.size(), 100'000U);
  }
  ASSERT_TRUE(server.handler.closed.wait_for(2));
  server.run([&] { EXPECT_EQ(budget.bytes(), 0U); });
}

}  // namespace
}  // namespace gantry::net
