// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>

#include "runtime/shard.h"
#include "shard_test_util.h"

namespace gantry::runtime {
namespace {

using std::chrono::milliseconds;
using SteadyClock = std::chrono::steady_clock;

void busy_until(SteadyClock::time_point when) {
  while (SteadyClock::now() < when) {
  }
}

TEST(ShardTimer, FiresOnceAndNotEarly) {
  Shard shard("t");
  int fired = 0;
  const auto begin = SteadyClock::now();
  const auto timer = shard.after(milliseconds(10), [&] {
    EXPECT_TRUE(shard.on_shard());
    ++fired;
    shard.stop();
  });
  shard.run();
  EXPECT_EQ(fired, 1);
  EXPECT_GE(SteadyClock::now() - begin, milliseconds(10));
}

TEST(ShardTimer, AtIsFinerThanAMillisecond_WallTime) {
  Shard shard("t");
  constexpr auto kDelay = std::chrono::microseconds(200);
  constexpr int kTimes = 100;  // one of them is on time, on a busy machine too
  SteadyClock::duration shortest = SteadyClock::duration::max();
  int fired = 0;
  std::unique_ptr<Timer> timer;
  const std::function<void()> next = [&] {
    if (++fired > kTimes) return shard.stop();
    const auto begin = SteadyClock::now();
    timer = shard.at(begin + kDelay, [&, begin] {
      shortest = std::min(shortest, SteadyClock::now() - begin);
      next();
    });
  };
  next();
  shard.run();
  EXPECT_GE(shortest, kDelay);
  EXPECT_LT(shortest, milliseconds(1));
}

TEST(ShardTimer, EveryRepeatsUntilItIsCancelledFromItsOwnFunction) {
  Shard shard("t");
  int fired = 0;
  std::unique_ptr<Timer> timer;
  std::unique_ptr<Timer> end;
  timer = shard.every(milliseconds(1), [&] {
    if (++fired < 3) return;
    timer->cancel();
    end = shard.after(milliseconds(10), [&] { shard.stop(); });
  });
  shard.run();
  EXPECT_EQ(fired, 3);
}

TEST(ShardTimer, ALateRepeatingTimerDoesNotCatchUpInABurst) {
  Shard shard("t");
  int fired = 0;
  const auto begin = SteadyClock::now();
  const auto timer = shard.every(milliseconds(10), [&] {
    if (++fired == 1) busy_until(SteadyClock::now() + milliseconds(50));
    if (fired == 3) shard.stop();
  });
  shard.run();
  // 10, then 50 busy and at once the second, then a whole period to the third.
  EXPECT_GE(SteadyClock::now() - begin, milliseconds(70));
}

TEST(ShardTimer, MayDestroyItselfInItsFunction) {
  Shard shard("t");
  bool held_until_return = false;
  auto marker = std::make_shared<int>(7);
  std::unique_ptr<Timer> timer;
  std::unique_ptr<Timer> repeating;
  timer = shard.after(milliseconds(1), [&, marker] {
    timer.reset();
    held_until_return = *marker == 7;
  });
  repeating = shard.every(milliseconds(2), [&, marker] {
    repeating.reset();
    EXPECT_EQ(*marker, 7);
    shard.stop();
  });
  shard.run();
  EXPECT_TRUE(held_until_return);
  EXPECT_EQ(marker.use_count(), 1) << "a timer that is gone holds nothing";
}

TEST(ShardTimer, OneThatIsDueAlreadyCanStillBeCancelled) {
  Shard shard("t");
  std::unique_ptr<Timer> first;
  std::unique_ptr<Timer> second;
  int fired = 0;
  shard.post([&] {
    // Both are due before the loop looks again, so both handlers are queued together.
    first = shard.after(milliseconds(1), [&] {
      ++fired;
      second->cancel();
    });
    second = shard.after(milliseconds(2), [&] { fired += 100; });
    busy_until(SteadyClock::now() + milliseconds(5));
  });
  const auto end = shard.after(milliseconds(30), [&] { shard.stop(); });
  shard.run();
  EXPECT_EQ(fired, 1);
}

TEST(ShardTimer, CancelAndDestroyReleaseWhatTheFunctionHolds) {
  Shard shard("t");
  auto marker = std::make_shared<int>(0);
  const auto cancelled = shard.after(std::chrono::hours(1), [marker] {});
  auto destroyed = shard.every(std::chrono::hours(1), [marker] {});
  EXPECT_EQ(marker.use_count(), 3);
  cancelled->cancel();
  EXPECT_EQ(marker.use_count(), 2);
  destroyed.reset();
  EXPECT_EQ(marker.use_count(), 1);
  shard.stop();
  shard.run();
}

TEST(ShardTimer, MayBeDestroyedAfterTheLoopHasEnded) {
  std::unique_ptr<Timer> timer;
  Shard shard("t");
  shard.start();
  ASSERT_TRUE(shard.call([&] { timer = shard.after(std::chrono::hours(1), [] {}); }));
  shard.stop();
  shard.join();
  timer.reset();
}

}  // namespace
}  // namespace gantry::runtime
