// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "index/queue_store.h"
#include "sim/power_cut_file_system.h"

namespace gantry::index {
namespace {

// The queue has the offsets [10, 50). The record of offset n is at 100 n.
class QueueDamageTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(store.load(LogPosition(1000), LogPosition(1000)));
    for (std::int64_t n = 10; n < 50; ++n) {
      entries.push_back({LogPosition(100 * n), 100, 0});
      store.append("T", 0, QueueOffset(n), entries.back(), LogPosition(100 * n + 100));
    }
    ASSERT_TRUE(store.write_back());
    queue().free_written();
    store.watch([] {});
  }
  ConsumeQueue& queue() { return store.get("T", 0); }
  void zero(std::size_t from, std::size_t to) {
    fs.overwrite("/q/T/0/00000000000000000000", 20 * from, std::string(20 * (to - from), '\0'));
  }

  gantry::testing::PowerCutFileSystem fs;
  QueueStore store{fs, "/q", 2000};
  std::vector<QueueEntry> entries;
};

TEST_F(QueueDamageTest, ATrimDoesNotTakeZerosForOldEntries) {
  zero(25, 40);
  EXPECT_FALSE(store.trim(LogPosition(2000)));
  EXPECT_FALSE(queue().at(QueueOffset(10)));
  ASSERT_TRUE(queue().correct_min(QueueOffset(20)));
  EXPECT_TRUE(queue().overwrite(QueueOffset(20), std::span(entries).subspan(10)).value_or(false));
  EXPECT_TRUE(queue().damage().empty());
  EXPECT_EQ(queue().min().v, 20);
  EXPECT_TRUE(queue().at(QueueOffset(30)).value_or(kBlankEntry) == entries[20]);
}

TEST_F(QueueDamageTest, AZeroedFirstEntryIsNotOneOfAnEarlierTopic) {
  zero(10, 11);
  EXPECT_FALSE(store.remove_before("T", LogPosition(500)));
  EXPECT_EQ(queue().max().v, 50);
}

// The messages of these offsets may be in the bucket.
TEST_F(QueueDamageTest, LeadingBlanksStayOutsideTheQueueAfterARestart) {
  ASSERT_TRUE(store.reload(LogPosition(1000), LogPosition(5000)));
  EXPECT_EQ(queue().min().v, 10);
}

}  // namespace
}  // namespace gantry::index
