// SPDX-License-Identifier: Apache-2.0
#include "runtime/slices.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <utility>
#include <vector>

#include "runtime/iteration_budget.h"
#include "runtime/longest_iteration.h"
#include "runtime/shard.h"
#include "shard_test_util.h"

namespace gantry::runtime {
namespace {

class SlicesTest : public ::testing::Test, protected gantry::Clock {
 protected:
  std::int64_t wall_ms() const override { return 0; }
  std::int64_t steady_us() const override { return now_us; }
  // Runs a job of 100 pieces, ten to a slice. Other work takes `busy_us` after each slice.
  std::vector<int> pieces_per_slice(std::int64_t busy_us) {
    std::vector<int> counts;
    const auto step = [&, left = 100](WorkBudget& budget) mutable {
      int& count = counts.emplace_back();
      for (; left > 0 && !budget.is_spent(); --left, ++count) budget.spend(Slices::kSlice / 10);
      shard.post([&] { now_us += busy_us; });
      return left == 0;
    };
    shard.post([&] { slices.start({step}, [this] { shard.stop(); }); });
    shard.run();
    return counts;
  }

  std::int64_t now_us = 0;
  Shard shard{"t"};
  Slices slices{shard, *this};
};

TEST_F(SlicesTest, AJobIsSplitEvenly) { EXPECT_EQ(pieces_per_slice(0), std::vector(10, 10)); }

TEST_F(SlicesTest, SlicesGrowOnASaturatedLoopButOnlyUpToALimit) {
  EXPECT_EQ(pieces_per_slice(1'000'000), (std::vector{10, 80, 10}));
}

TEST_F(SlicesTest, ASmallJobEndsAtOnceAndALargeOneCanBeFinishedOrDropped) {
  int ended = 0;
  const auto large = [calls = 0](WorkBudget&) mutable { return ++calls == 3; };
  slices.start({[](WorkBudget&) { return true; }}, [&] { ++ended; });
  EXPECT_EQ(ended, 1);
  slices.start({large}, [&] { ++ended; });
  EXPECT_EQ(ended, 1);
  slices.finish();
  EXPECT_EQ(ended, 2);
  slices.start({large}, [&] { ++ended; });
  slices.stop();
  EXPECT_FALSE(slices.is_running());
  EXPECT_EQ(ended, 2);
}

TEST(LongestIterationTest, AnIterationIsRememberedForOneToTwoWindows) {
  using namespace std::chrono_literals;
  LongestIteration iterations;
  const LongestIteration::Clock::time_point start(1h);
  iterations.note(start - 7ms, start);
  iterations.note(start + 59s, start + 59s + 2ms);
  iterations.note(start + 61s, start + 61s + 3ms);
  EXPECT_EQ(iterations.longest(start + 120s), 7ms);
  EXPECT_EQ(iterations.longest(start + 122s), 3ms);
  EXPECT_EQ(iterations.longest(start + 1h), 0ms);
}

// Runs a shard on a thread of its own until `block` has made one iteration last 20 ms.
void expect_counted(const std::function<void(Shard&, const std::function<void()>&)>& block) {
  constexpr std::chrono::milliseconds kLong{20};
  using Steady = std::chrono::steady_clock;
  Shard shard("t");
  Event blocked;
  shard.post([&] {
    block(shard, [&] {
      for (const auto end = Steady::now() + kLong; Steady::now() < end;) {
      }
      blocked.set();
    });
  });
  shard.start();
  ASSERT_TRUE(blocked.wait());
  ASSERT_TRUE(shard.call(
      [&] { EXPECT_GE(LongestIteration::of_this_thread().longest(Steady::now()), kLong); },
      kPatience));
}

TEST(LongestIterationTest, ARequestWithoutAHookDoesNotLastUntilALaterOne) {
  using namespace std::chrono_literals;
  LongestIteration iterations;
  const auto now = LongestIteration::Clock::now();
  iterations.begin_requests(now - 30s);
  iterations.end_requests(now - 30s + 1ms);
  iterations.expect_end();
  iterations.end_iteration();
  EXPECT_EQ(iterations.longest(now), 1ms);
}

TEST(LongestIterationTest, ATimerCounts) {
  expect_counted([](Shard& shard, const std::function<void()>& wait) {
    const auto timer = std::make_shared<std::unique_ptr<Timer>>();
    *timer = shard.after(std::chrono::milliseconds(1), [timer, wait] { wait(); });
  });
}

TEST(LongestIterationTest, ARequestCountsUntilTheLastHook) {
  IterationBudget budget(std::chrono::milliseconds(1));
  std::function<void()> last;
  FunctionHook sockets(IterationHook::Phase::kSockets, [&] { last(); });
  expect_counted([&](Shard& shard, const std::function<void()>& wait) {
    last = wait;
    budget.begin();
    shard.schedule(sockets);
    budget.end();
  });
}

}  // namespace
}  // namespace gantry::runtime
