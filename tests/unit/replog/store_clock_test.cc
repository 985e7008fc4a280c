// SPDX-License-Identifier: Apache-2.0
#include "replog/store_clock.h"

#include <gtest/gtest.h>

#include "tests/unit/replog/log_test_util.h"

namespace gantry::replog {
namespace {

constexpr std::int64_t kHour = 3'600'000;
constexpr std::int64_t kStart = 100 * kHour;

class StoreClockTest : public ::testing::Test {
 protected:
  StoreClockTest() { clock_.now_ms = kStart; }

  FakeClock clock_;
  StoreClock store_{clock_};
};

TEST_F(StoreClockTest, ANewLogBeginsWithTheWallClock) {
  store_.recovered(0);
  store_.begin_term();
  EXPECT_EQ(store_.now_ms(), kStart);
}

TEST_F(StoreClockTest, AWallClockThatIsSetForwardIsNotFollowedByItself) {
  store_.begin_term();
  clock_.set_ms = kHour;
  clock_.now_ms += 1000;
  EXPECT_EQ(store_.now_ms(), kStart + 1000);
  EXPECT_EQ(store_.behind_ms(), kHour);
  store_.step(store_.behind_ms());
  EXPECT_EQ(store_.now_ms(), kStart + 1000 + kHour);
  EXPECT_EQ(store_.lost_ms(), 0);
}

TEST_F(StoreClockTest, AWallClockThatIsSetBackIsAwaited) {
  store_.begin_term();
  clock_.set_ms = -kHour;
  clock_.now_ms += kHour;
  EXPECT_EQ(store_.now_ms(), kStart + kHour * 3 / 4);
  EXPECT_EQ(store_.lost_ms(), kHour / 4);
  for (int i = 0; i < 4; ++i) {
    clock_.now_ms += kHour;
    store_.now_ms();
  }
  EXPECT_NEAR(static_cast<double>(store_.now_ms()), static_cast<double>(clock_.wall_ms()), 1);
  EXPECT_NEAR(static_cast<double>(store_.lost_ms()), kHour, 1);
}

TEST_F(StoreClockTest, AFollowerGoesOnFromWhatItHeardWhateverItsClockSays) {
  for (const std::int64_t ahead : {-kHour, kHour}) {
    clock_.set_ms = ahead;
    store_.heard(kStart);
    const std::int64_t heard_at = clock_.now_ms;
    clock_.now_ms += 5000;
    store_.begin_term();
    const std::int64_t now = store_.now_ms();
    EXPECT_LE(now, kStart + clock_.now_ms - heard_at);
    EXPECT_GE(now, kStart + (clock_.now_ms - heard_at) / 2);
  }
}

TEST_F(StoreClockTest, AnOldRecordDoesNotTellThePresentTime) {
  store_.recovered(kStart - 2 * kHour);
  store_.heard(kStart - kHour);
  EXPECT_FALSE(store_.known()) << "while catching up";
  store_.heard(kStart);
  EXPECT_TRUE(store_.known());
  clock_.now_ms += kHour;
  store_.heard(kStart);
  EXPECT_FALSE(store_.known()) << "a restarted leader has begun its term";
}

TEST_F(StoreClockTest, ARecordThatContinuesTheLastOneIsNewWhateverTheWallClockSays) {
  store_.heard(kStart);
  clock_.now_ms += kHour;
  clock_.set_ms = kHour;
  store_.heard(kStart + kHour);
  EXPECT_TRUE(store_.known());
}

TEST_F(StoreClockTest, AfterARestartTheLeaderJudgesAndNeverGoesBack) {
  store_.judge_by([&] { return StoreClock::Median::of({clock_.now_ms}); });
  clock_.set_ms = 2 * kHour;  // this one's is wrong
  store_.recovered(kStart - kHour);
  store_.begin_term();
  EXPECT_FALSE(store_.known());
  EXPECT_EQ(store_.now_ms(), kStart - kHour);
  EXPECT_EQ(store_.ahead_of_members_ms(), -kHour);
  store_.judge(store_.judged_wall_ms());
  EXPECT_TRUE(store_.known());
  EXPECT_EQ(store_.now_ms(), kStart);
  store_.judge(kStart - kHour);
  EXPECT_EQ(store_.now_ms(), kStart);
}

// Between the begin of the term and its first decision store time had lost something, which was
// counted although it had been made up for.
TEST_F(StoreClockTest, WhatWasLostBeforeTheLeaderJudgesIsMadeUpFor) {
  clock_.set_ms = -kHour;
  store_.recovered(kStart);
  store_.begin_term();
  clock_.now_ms += 4000;
  EXPECT_EQ(store_.now_ms(), kStart + 3000);
  EXPECT_EQ(store_.lost_ms(), 1000);
  store_.judge(kStart + 4000);
  EXPECT_EQ(store_.now_ms(), kStart + 4000);
  EXPECT_EQ(store_.lost_ms(), 0);
}

TEST_F(StoreClockTest, AClockThatIsNotKnownMayShowAnyTime) {
  const auto median = StoreClock::Median::of({7, std::nullopt, 3});
  EXPECT_EQ(median.low_ms, 3);
  EXPECT_EQ(median.high_ms, 7);
}

TEST_F(StoreClockTest, TheTimeOfDayIsNotThatOfAClockThatIsAheadOfMost) {
  const std::int64_t own = clock_.wall_ms();
  const auto with = [&](std::optional<std::int64_t> second, std::optional<std::int64_t> third) {
    store_.judge_by([=] { return StoreClock::Median::of({own, second, third}); });
    return store_.time_of_day_ms() - own;
  };
  EXPECT_EQ(with(own - 90'000, own - 91'000), -90'000);
  EXPECT_EQ(with(own - 90'000, std::nullopt), -90'000);
  EXPECT_EQ(with(own - 90'000, own), 0);
  EXPECT_EQ(with(own - 20, own - 20), 0);
  EXPECT_EQ(with(std::nullopt, std::nullopt), 0);
}

TEST_F(StoreClockTest, OfTwoClocksBothAreTheMedian) {
  EXPECT_EQ(StoreClock::Median::of({7, 3, 90}).low_ms, 7);
  EXPECT_EQ(StoreClock::Median::of({7, 3, 90}).high_ms, 7);
  EXPECT_EQ(StoreClock::Median::of({7, 3}).low_ms, 3);
  EXPECT_EQ(StoreClock::Median::of({7, 3}).high_ms, 7);
}

TEST_F(StoreClockTest, AbsurdTimesOfOthersDoNotOverflow) {
  for (const std::int64_t absurd : {INT64_MIN, INT64_MAX}) {
    store_.heard(absurd);
    store_.begin_term();
    EXPECT_GE(store_.now_ms(), 0);
  }
}

}  // namespace
}  // namespace gantry::replog
