// SPDX-License-Identifier: Apache-2.0
// More timers than there is room for, and such that come while others are read.
#include "broker/messaging/schedule/timer_window.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "tests/support/memory_file_system.h"

namespace gantry::broker {
namespace {

constexpr std::int64_t kSlot = storage::TimerIndex::kSlotMs;
constexpr std::int64_t kTime = 2'900'000 * kSlot;
constexpr std::size_t kRoom = 1000;

class TimerWindowTest : public ::testing::Test {
 protected:
  void add(std::int64_t out_ms) {
    const storage::TimerEntry timer{{out_ms, LogPosition(next_)}, 10, false};
    next_ += 10;
    index_.add(timer, LogPosition(next_));
    window_.add(timer);
    expected_.push_back(timer.key);
  }
  // Everything in the order in which it comes; calls `meanwhile` before each step.
  std::vector<state::TimerKey> take_all(const std::function<void()>& meanwhile = [] {}) {
    std::vector<state::TimerKey> taken;
    while (true) {
      meanwhile();
      if (const auto* first = window_.first()) {
        if (taken.empty() || first->key > taken.back()) taken.push_back(first->key);
        window_.pop();
      } else if (window_.next_part_ms()) {
        EXPECT_TRUE(window_.fill(progress_));
      } else {
        return taken;
      }
    }
  }

  testing::MemoryFileSystem files_;
  storage::TimerIndex index_{files_, "/timers"};
  TimerWindow window_{index_, kRoom};
  state::TimerTable progress_;
  std::int64_t next_ = 100;
  std::vector<state::TimerKey> expected_;
};

TEST_F(TimerWindowTest, AllComeInOrderThoughFewFit) {
  std::mt19937 random(1);
  for (int i = 0; i < 30'000; ++i) {
    add(kTime + static_cast<std::int64_t>(random() % (3 * kSlot)));
  }
  for (int i = 0; i < 3000; ++i) add(kTime + kSlot / 2);  // more than fit, all at once
  std::ranges::sort(expected_);
  EXPECT_EQ(take_all(), expected_);
}

TEST_F(TimerWindowTest, ThoseThatComeWhileOthersAreReadComeToo) {
  std::mt19937 random(2);
  for (int i = 0; i < 20'000; ++i) {
    add(kTime + static_cast<std::int64_t>(random() % kSlot));
  }
  int more = 0;
  const auto taken = take_all([&] {
    // As a broker files them: later than what is being delivered.
    const auto* first = window_.first();
    if (++more % 50 == 0 && more < 20'000) add((first ? first->key.out_ms + 1 : kTime + kSlot));
  });
  std::ranges::sort(expected_);
  EXPECT_EQ(taken, expected_);
}

}  // namespace
}  // namespace gantry::broker
