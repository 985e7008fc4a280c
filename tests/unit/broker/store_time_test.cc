// SPDX-License-Identifier: Apache-2.0
// The age of a record is time that has passed, whoever sets the wall clock, at this leader and at
// the next one.
#include "storage/store_time.h"

#include <gtest/gtest.h>

#include <future>

#include "state/commands.h"
#include "tests/unit/broker/group_rig.h"

namespace gantry::broker::test {
namespace {

using std::chrono::hours;
using std::chrono::minutes;
using namespace std::chrono_literals;

constexpr std::int64_t kMinute = 60'000;
constexpr std::int64_t kSlackMs = 1000;  // it may seem younger by this, never older

class StoreTimeTest : public ::testing::Test {
 protected:
  StoreTimeTest() {
    rig_.start_alone();
    stored_ms_ = now_ms();
    rig_.run([&] {
      stored_ = rig_.storage().log().end();
      rig_.storage().proposals().compare_state([](const Result<void>&) {});
      rig_.storage().store_time().follow_wall_clock();
    });
  }

  std::int64_t now_ms() {
    std::int64_t now = 0;
    rig_.run([&] { now = rig_.storage().log().store_time_ms(); });
    return now;
  }
  // On the shard, so that it does not happen while the broker looks at its clocks.
  void set(std::chrono::milliseconds by) {
    rig_.run([&] { rig_.clock.set(by); });
  }
  // What that writes down has taken effect when this returns.
  void pass(std::chrono::milliseconds time) {
    rig_.run([&] { rig_.clock.advance(time); });
    std::promise<bool> applied;
    rig_.run([&] {
      rig_.storage().store_time().follow_wall_clock();
      rig_.storage().proposals().compare_state(
          [&](const Result<void>& done) { applied.set_value(done.has_value()); });
    });
    EXPECT_TRUE(applied.get_future().get());
  }
  void expect_age(std::int64_t age_ms, const char* when) {
    rig_.run([&] {
      const std::int64_t age = rig_.storage().store_time().now_ms(stored_) - stored_ms_;
      EXPECT_LE(age, age_ms) << when;
      EXPECT_GE(age, age_ms - kSlackMs) << when;
    });
    // What the next leader finds in the log. It may miss half a minute that is not written yet.
    rig_.run([&] {
      storage::Storage& storage = rig_.storage();
      const std::int64_t age =
          storage.log().store_time_ms() - storage.state().clock_steps().since(stored_) - stored_ms_;
      EXPECT_LE(age, age_ms) << "next leader, " << when;
      EXPECT_GE(age, age_ms - kMinute) << "next leader, " << when;
    });
  }
  std::int64_t behind_ms() { return rig_.clock.wall_ms() - now_ms(); }

  GroupRig rig_;
  LogPosition stored_;
  std::int64_t stored_ms_ = 0;
};

TEST_F(StoreTimeTest, AClockThatIsSetForwardMakesNothingOlder) {
  set(hours(1));
  pass(minutes(5));
  expect_age(5 * kMinute, "set forward");
  EXPECT_LE(behind_ms(), 10) << "new records have the new time";
  pass(minutes(5));
  expect_age(10 * kMinute, "later");
}

// Or a message that came while the thread did not run would be delivered that much too early.
TEST_F(StoreTimeTest, AfterAPauseWithinATurnRecordsGetTheNewTime) {
  rig_.run([&] {
    const std::int64_t before_ms = rig_.storage().log().store_time_ms();
    rig_.clock.advance(minutes(1));
    EXPECT_GE(rig_.storage().log().store_time_ms(), before_ms + kMinute);
  });
}

TEST_F(StoreTimeTest, AClockThatIsSetBackMakesNothingOlderAndKeepsNobodyWaiting) {
  set(-hours(1));
  const std::int64_t before = now_ms();
  for (int i = 1; i <= 250; ++i) {
    pass(minutes(1));
    if (i % 10 == 0) expect_age(i * kMinute, "set back");
  }
  EXPECT_GT(now_ms(), before);
  EXPECT_GE(behind_ms(), -1) << "store times have waited for the clock";
}

// Whoever has restarted knows of store time only what the log and the members' clocks say.
TEST_F(StoreTimeTest, ARestartedLeaderFindsStoreTimeByTheMembersClocks) {
  const std::int64_t start_ms = rig_.clock.wall_ms() - rig_.clock.steady_us() / 1000;
  rig_.run([&] {
    rig_.storage().log().store_clock().judge_by([this, start_ms] {
      return replog::StoreClock::Median::of({start_ms + rig_.clock.steady_us() / 1000});
    });
  });
  for (const int step : {-1, 1, 1, -1}) {
    set(hours(step));
    for (int i = 0; i < 7; ++i) {
      pass(minutes(1));
      rig_.run([&] {
        storage::Storage& storage = rig_.storage();
        const replog::StoreClock& clock = storage.log().store_clock();
        const std::int64_t found =
            clock.judged_wall_ms() + storage.state().clock_steps().ahead_ms();
        EXPECT_LE(found, storage.log().store_time_ms() + 10);
        EXPECT_GE(found, storage.log().store_time_ms() - 2 * kMinute);
      });
    }
  }
}

// The leader may be gone before it next looks at its clock. A restarted successor would take what
// store time had lost by then for time that has passed, and deliver that much too early.
TEST_F(StoreTimeTest, NothingIsLostThatTheLogDoesNotAllowFor) {
  const std::int64_t start_ms = rig_.clock.wall_ms() - rig_.clock.steady_us() / 1000;
  rig_.run([&] {
    rig_.storage().log().store_clock().judge_by([this, start_ms] {
      return replog::StoreClock::Median::of({start_ms + rig_.clock.steady_us() / 1000});
    });
  });
  // The second time, the log allows for less than is to be lost.
  for (const std::chrono::milliseconds back : {100ms, 3'600'000ms}) {
    rig_.run([&] {
      storage::Storage& storage = rig_.storage();
      rig_.clock.set(-back);
      rig_.clock.advance(back == 100ms ? 200ms : 900ms);
      const std::int64_t found =
          storage.log().store_clock().judged_wall_ms() + storage.state().clock_steps().ahead_ms();
      EXPECT_LE(found, storage.log().store_time_ms() + 20) << back.count();
    });
    pass(0ms);
  }
  const std::int64_t behind_before_ms = behind_ms();
  pass(minutes(1));
  EXPECT_GE(behind_ms() - behind_before_ms, kMinute / 5) << "the clock is awaited all the same";
}

// The last member of a set to stop is in this state.
TEST_F(StoreTimeTest, ALeaderThatHearsNoMajorityLeavesWhatTheLogSaysOfTheClocks) {
  const auto ahead_ms = [this] {
    std::int64_t ms = 0;
    rig_.run([&] { ms = rig_.storage().state().clock_steps().ahead_ms(); });
    return ms;
  };
  const std::int64_t before_ms = ahead_ms();
  rig_.run([&] {
    rig_.storage().log().store_clock().judge_by([this] {
      return replog::StoreClock::Median::of({rig_.clock.wall_ms(), std::nullopt, std::nullopt});
    });
  });
  pass(minutes(1));
  EXPECT_EQ(ahead_ms(), before_ms);
}

TEST_F(StoreTimeTest, ForwardAndBackAgain) {
  set(hours(1));
  pass(minutes(1));
  set(-hours(1));
  for (int i = 2; i <= 60; ++i) pass(minutes(1));
  expect_age(60 * kMinute, "forward and back");
}

TEST_F(StoreTimeTest, AClockThatWasYearsAheadIsNotAwaited) {
  set(hours(24 * 365));
  pass(minutes(1));
  set(-hours(24 * 365));
  pass(minutes(1));
  expect_age(2 * kMinute, "years");
  EXPECT_LE(std::abs(behind_ms()), 10);
}

// A leader that hands over writes nothing, not even a step of the clock.
TEST(StoreTimeInAHandOver, AStepComesBeforeTheMessagesThatFollowItsFailure) {
  std::promise<std::int64_t> behind_ms;
  bool has_failed = false;
  GroupRig rig;
  rig.election_timeout = 500ms;
  rig.start_alone();
  ASSERT_NO_FATAL_FAILURE(rig.add_obliging_voter());
  const auto behind = [&rig] { return rig.clock.wall_ms() - rig.storage().log().store_time_ms(); };
  rig.run([&] {
    EXPECT_TRUE(rig.storage().replica().transfer(GroupRig::member('b')));
    rig.clock.set(hours(1));
    rig.storage().store_time().follow_wall_clock();
    EXPECT_GE(behind(), 59 * kMinute) << "the step is refused";
    rig.group_changed = [&, behind] {
      if (rig.storage().accepting() && !std::exchange(has_failed, true))
        behind_ms.set_value(behind());
    };
  });
  auto after = behind_ms.get_future();
  ASSERT_EQ(after.wait_for(minutes(1)), std::future_status::ready);
  EXPECT_LE(after.get(), kSlackMs);
}

}  // namespace
}  // namespace gantry::broker::test
