// SPDX-License-Identifier: Apache-2.0
#include "storage/timer_index.h"

#include <gtest/gtest.h>

#include <array>
#include <memory>

#include "tests/support/memory_file_system.h"

namespace gantry::storage {
namespace {

constexpr std::int64_t kSlot = TimerIndex::kSlotMs;
constexpr std::int64_t kTime = 2'900'000 * kSlot;

TimerEntry timer(std::int64_t out_ms, std::int64_t position, bool recall = false) {
  return {{out_ms, LogPosition(position)}, 100, recall};
}

class TimerIndexTest : public ::testing::Test {
 protected:
  void add(const TimerEntry& entry) { index_->add(entry, entry.key.position + entry.size); }
  std::vector<std::int64_t> positions(std::int64_t slot) {
    std::vector<std::int64_t> found;
    std::array<TimerEntry, 2> entries;
    QueueOffset at;
    while (true) {
      const auto count = index_->read(slot, at, entries);
      EXPECT_TRUE(count);
      if (!count || *count == 0) return found;
      for (std::size_t i = 0; i < *count; ++i) found.push_back(entries[i].key.position.v);
    }
  }
  void reopen(LogPosition begin, LogPosition applied) {
    index_ = std::make_unique<TimerIndex>(files_, "/timers");
    const auto loaded = index_->load(begin, applied);
    ASSERT_TRUE(loaded) << loaded.error().message;
  }

  testing::MemoryFileSystem files_;
  std::unique_ptr<TimerIndex> index_ = std::make_unique<TimerIndex>(files_, "/timers");
};

TEST_F(TimerIndexTest, FindsThemByTheirTimes) {
  add(timer(kTime + 5, 100));
  add(timer(kTime + kSlot, 200, true));
  add(timer(kTime, 300));
  EXPECT_EQ(index_->entries(), 3);
  EXPECT_EQ(index_->slot_from(0), kTime);
  EXPECT_EQ(index_->slot_from(kTime + 9), kTime);
  EXPECT_EQ(index_->slot_from(kTime + kSlot), kTime + kSlot);
  EXPECT_EQ(index_->slot_from(kTime + 2 * kSlot), std::nullopt);
  EXPECT_EQ(positions(kTime), (std::vector<std::int64_t>{100, 300}));
  std::array<TimerEntry, 1> entry;
  QueueOffset at;
  ASSERT_EQ(index_->read(kTime + kSlot, at, entry), 1U);
  EXPECT_TRUE(entry[0].recall);
  EXPECT_EQ(entry[0].key.out_ms, kTime + kSlot);
}

TEST_F(TimerIndexTest, EndsWhereTheLogWasAppliedWhenItIsOpened) {
  for (int i = 1; i <= 5; ++i) add(timer(kTime + i, 100 * i));
  ASSERT_TRUE(index_->write_back());
  reopen(LogPosition(200), LogPosition(400));
  EXPECT_EQ(positions(kTime), (std::vector<std::int64_t>{200, 300}));
  add(timer(kTime, 400));
  EXPECT_EQ(positions(kTime), (std::vector<std::int64_t>{200, 300, 400}));
}

TEST_F(TimerIndexTest, WhatIsDeliveredGoes) {
  for (int i = 0; i < 3; ++i) add(timer(kTime + i * kSlot, 100 * i + 100));
  index_->drop_before(kTime + 2 * kSlot - 1);
  EXPECT_EQ(index_->slot_from(0), kTime + kSlot);
  index_->drop_before(kTime + 2 * kSlot);
  EXPECT_EQ(index_->slot_from(0), kTime + 2 * kSlot);
}

// Apache RocketMQ writes a hash there.
TEST(TimerEntries, OnlyATimeIsATime) {
  EXPECT_FALSE(timer_entry({LogPosition(1), 100, 0}));
  EXPECT_FALSE(timer_entry({LogPosition(1), 100, INT32_MIN}));
  EXPECT_FALSE(timer_entry({LogPosition(1), index::QueueEntry::kBlankSize, kTime}));
  const auto recall = timer_entry({LogPosition(1), 100, timer_code(kTime, true)});
  ASSERT_TRUE(recall);
  EXPECT_TRUE(recall->recall);
  EXPECT_EQ(recall->key.out_ms, kTime);
}

}  // namespace
}  // namespace gantry::storage
