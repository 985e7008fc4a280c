// SPDX-License-Identifier: Apache-2.0
// Deduplication where it needs a moved clock or a cold disk. The rest is in tests/integration.
#include <gtest/gtest.h>

#include "tests/unit/broker/broker_rig.h"

namespace gantry::broker::test {
namespace {

class DedupTest : public ::testing::Test {
 protected:
  DedupTest() {
    rig.start();
    const Fields fields = {{"topic", "once"},
                           {"defaultTopic", "TBW102"},
                           {"readQueueNums", "1"},
                           {"writeQueueNums", "1"},
                           {"perm", "6"},
                           {"topicFilterType", "SINGLE_TAG"},
                           {"attributes", "+dedup=true"}};
    EXPECT_TRUE(rig.eventually(
        [&] { return rig.call(protocol::RequestCode::kUpdateAndCreateTopic, fields).code == 0; }));
  }
  std::int64_t offset_of_send() { return rig.send("once", "body", "UNIQ_KEY\x01id\x02").offset.v; }

  BrokerRig rig;
};

TEST_F(DedupTest, TheWindowCountsFromTheFirstAttempt) {
  EXPECT_EQ(offset_of_send(), 0);
  rig.clock.move(std::chrono::seconds(70));
  EXPECT_EQ(offset_of_send(), 0);
  rig.clock.move(std::chrono::seconds(70));
  EXPECT_EQ(offset_of_send(), 1);
}

TEST_F(DedupTest, SettingTheWallClockDoesNotEndTheWindow) {
  EXPECT_EQ(offset_of_send(), 0);
  rig.clock.set(std::chrono::hours(5));
  rig.create_topic("other");
  ASSERT_TRUE(rig.eventually([&] {
    const Sent sent = rig.send("other", "x");
    const auto stored = rig.call(protocol::RequestCode::kViewMessageById,
                                 {{"offset", std::to_string(sent.position.v)}});
    return protocol::decode_record(stored.body)->store_timestamp_ms > rig.clock.wall_ms() - 60'000;
  }));
  EXPECT_EQ(offset_of_send(), 0);
}

TEST_F(DedupTest, AnOriginalOnDiskIsReadOffTheEventLoop) {
  EXPECT_EQ(offset_of_send(), 0);
  rig.restart_cold();
  const int cold_reads = rig.files.cold_reads;
  EXPECT_EQ(offset_of_send(), 0);
  EXPECT_GT(rig.files.cold_reads, cold_reads);
  EXPECT_EQ(rig.files.blocking_reads, 0);
}

}  // namespace
}  // namespace gantry::broker::test
