// SPDX-License-Identifier: Apache-2.0
// Retention per topic, with and without a bucket, in a broker whose clock the test moves.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>

#include "bucket/bucket.h"
#include "protocol/record.h"
#include "protocol/tier_status.h"
#include "tests/unit/broker/broker_rig.h"
#include "tier/segment_reader.h"

namespace gantry::broker::test {
namespace {

using protocol::RequestCode;
using ::testing::ElementsAre;
using namespace std::chrono_literals;

class TopicExpiryTest : public ::testing::Test {
 protected:
  void retain(const std::string& topic, const std::string& hours) {
    const auto answer =
        rig.call(RequestCode::kUpdateAndCreateTopic, {{"topic", topic},
                                                      {"defaultTopic", "TBW102"},
                                                      {"readQueueNums", "1"},
                                                      {"writeQueueNums", "1"},
                                                      {"perm", "6"},
                                                      {"topicFilterType", "SINGLE_TAG"},
                                                      {"attributes", "+reserve.time=" + hours}});
    ASSERT_EQ(answer.code, 0);
  }
  std::string min_of(const std::string& topic) {
    const auto answer = rig.call(RequestCode::kGetMinOffset, {{"topic", topic}, {"queueId", "0"}});
    return std::string(answer.find("offset").value_or(""));
  }
  bool begins_at(const std::string& topic, const std::string& offset) {
    return rig.eventually([&] {
      rig.call(RequestCode::kDeleteExpiredCommitLog);
      return min_of(topic) == offset;
    });
  }
  bool is_found(const Sent& sent) {
    return rig.call(RequestCode::kViewMessageById, {{"offset", std::to_string(sent.position.v)}})
               .code == 0;
  }
  protocol::TierStatus tier() {
    return *protocol::TierStatus::from_json(
        rig.call(RequestCode::kGetTierStatus, {{"segmentsFrom", "0"}}).body);
  }
  void start_tiered() {
    rig.config.tier_place = rig.directory() / "bucket";
    rig.config.tier_local_time_s = 0;
    rig.config.tier_reserved_time_hours = 100'000;
    rig.start();
    ASSERT_TRUE(rig.eventually([&] { return tier().enabled; }));
    rig.create_topic("filler");
  }
  void offload() {
    for (int i = 0; i < 60; ++i) rig.send("filler", std::string(1000, 'x'));
    ASSERT_TRUE(rig.eventually(
        [&] { return tier().pending_bytes == 0 && tier().local_bytes < 3 * 16384; }));
  }
  std::unique_ptr<bucket::Bucket> objects() const {
    return *bucket::open_bucket(rig.config.tier_place, rig.config.broker_name, {});
  }
  // Of all topics. -1: the bucket also has objects of other segments.
  std::int64_t stored_messages() {
    std::int64_t messages = 0, bytes = 0;
    for (const protocol::ListedSegment& s : tier().segments) {
      messages += tier::verify_segment(
                      *objects(), {s.upload, LogPosition(s.from), LogPosition(s.to), 0, 0, s.parts,
                                   s.stored_bytes, s.root_at, s.root_bytes, s.root_crc})
                      .value_or(-1000);
      bytes += s.stored_bytes;
    }
    const auto listed = objects()->list(tier().lineage + "/segments/");
    for (const bucket::Object& object : listed.value_or(std::vector<bucket::Object>()))
      bytes -= object.bytes;
    return bytes == 0 ? messages : -1;
  }

  BrokerRig rig;
};

TEST_F(TopicExpiryTest, NeedsItsKeyAndCountsHours) {
  rig.start();
  retain("short", "1");
  retain("long", "9223372036854775807");
  const Sent old = rig.send("short", "old");
  rig.send("long", "old");
  rig.clock.move(50min);
  const Sent young = rig.send("short", "young");
  rig.clock.move(20min);
  rig.call(RequestCode::kDeleteExpiredCommitLog);
  rig.restart();
  EXPECT_THAT(BrokerRig::bodies(rig.pull("short")), ElementsAre("old", "young"));

  rig.config.topic_retention_enable = true;
  rig.restart();
  ASSERT_TRUE(begins_at("short", "1"));
  EXPECT_THAT(BrokerRig::bodies(rig.pull("short", {{"queueOffset", "1"}})), ElementsAre("young"));
  EXPECT_FALSE(is_found(old));
  EXPECT_TRUE(is_found(young));
  EXPECT_EQ(min_of("long"), "0");

  retain("short", "100");
  rig.restart();
  EXPECT_EQ(min_of("short"), "1") << "a start never moves back";
}

TEST_F(TopicExpiryTest, SettingTheWallClockExpiresNothing) {
  rig.config.topic_retention_enable = true;
  rig.start();
  retain("short", "1");
  retain("witness", "1");
  rig.send("witness", "old");
  rig.clock.move(2h);
  const auto store_ms = [&] {
    const auto record =
        rig.call(RequestCode::kViewMessageById,
                 {{"offset", std::to_string(rig.send("short", "young").position.v)}});
    return protocol::decode_record(record.body)->store_timestamp_ms;
  };
  const std::int64_t before_ms = store_ms();
  rig.clock.set(48h);
  ASSERT_TRUE(rig.eventually([&] { return store_ms() > before_ms + 86'400'000; }));
  ASSERT_TRUE(begins_at("witness", "1"));  // topics are visited in the order of their names
  EXPECT_EQ(min_of("short"), "0");
}

TEST_F(TopicExpiryTest, AnUnacknowledgedPopIsRetriedInsteadOfExpiring) {
  rig.config.enable_lmq = rig.config.enable_multi_dispatch = true;
  start_tiered();
  retain("short", "1");
  rig.send("filler", "retained", "INNER_MULTI_DISPATCH\1%LMQ%door\2");
  rig.send("short", "leased", "INNER_MULTI_DISPATCH\1%LMQ%door\2");
  const auto pop = [&](const char* topic = "short") {
    return BrokerRig::bodies(
        rig.call(RequestCode::kPopMessage, {{"consumerGroup", "g"},
                                            {"topic", topic},
                                            {"queueId", "-1"},
                                            {"maxMsgNums", "8"},
                                            {"invisibleTime", "36000000"},
                                            {"pollTime", "0"},
                                            {"initMode", "0"},
                                            {"bornTime", std::to_string(rig.clock.wall_ms())}}));
  };
  ASSERT_THAT(pop(), ElementsAre("leased"));
  ASSERT_THAT(pop("%LMQ%door"), ElementsAre("retained", "leased"));
  offload();
  rig.clock.move(2h);
  ASSERT_TRUE(begins_at("short", "1"));
  EXPECT_THAT(pop(), ElementsAre()) << "the lease has not ended";
  rig.clock.move(3h);  // beyond the longest delay level
  rig.restart();       // the clock does not move timers
  EXPECT_TRUE(rig.eventually([&] { return pop() == std::vector<std::string>{"leased"}; }));
  EXPECT_TRUE(
      rig.eventually([&] { return pop("%LMQ%door") == std::vector<std::string>{"leased"}; }));
}

TEST_F(TopicExpiryTest, ExpiredAndDeletedMessagesLeaveTheBucketInTime) {
  rig.config.tier_recovery_interval_s = 0;  // a recovery point would keep the objects
  start_tiered();
  retain("short", "1");
  retain("long", "8760");
  rig.create_topic("deleted");
  std::vector<Sent> gone;
  for (int i = 0; i < 20; ++i) {
    gone.push_back(rig.send("short", "s"));
    gone.push_back(rig.send("deleted", "d"));
    rig.send("long", std::to_string(i) + std::string(900, 'l'));
  }
  offload();
  const auto kept = rig.pull("long");
  ASSERT_GT(stored_messages(), 60);

  ASSERT_EQ(rig.call(RequestCode::kDeleteTopicInBroker, {{"topic", "deleted"}}).code, 0);
  rig.create_topic("deleted");
  rig.send("deleted", "new");
  offload();
  ASSERT_EQ(rig.call(RequestCode::kDeleteTopicInBroker, {{"topic", "filler"}}).code, 0);
  rig.clock.move(2h);
  ASSERT_TRUE(begins_at("short", "20"));
  for (const Sent& sent : gone) EXPECT_FALSE(is_found(sent));
  EXPECT_THAT(BrokerRig::bodies(rig.pull("deleted")), ElementsAre("new"));

  // A segment is either rewritten at once, or marked and rewritten after tierEraseWithin.
  rig.config.tier_erase_within_s = 1;
  rig.config.tier_delete_after_s = 1;
  rig.restart();
  EXPECT_TRUE(rig.eventually([&] {
    rig.call(RequestCode::kDeleteExpiredCommitLog);
    return stored_messages() == 21;  // those of "long", and "new"
  })) << stored_messages();
  EXPECT_EQ(rig.pull("long").body, kept.body);
}

}  // namespace
}  // namespace gantry::broker::test
