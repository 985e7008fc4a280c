// SPDX-License-Identifier: Apache-2.0
// Where a group begins that has never committed an offset (code 14).
#include <gtest/gtest.h>

#include <string>

#include "protocol/heartbeat.h"
#include "tests/unit/broker/broker_rig.h"

namespace gantry::broker::test {
namespace {

using protocol::ConsumeFromWhere;
using protocol::RequestCode;

class NewGroup : public ::testing::Test {
 protected:
  NewGroup() {
    // Else every queue of a test is young enough to be read from its first message.
    rig_.config.access_message_in_memory_max_ratio = 0;
    rig_.start();
    rig_.create_topic("T");
    for (const char* body : {"a", "b", "c"}) rig_.send("T", body);
  }
  void heartbeat(const std::string& group, const std::string& topic,
                 const std::function<void(protocol::ConsumerData&)>& change = {}) {
    protocol::HeartbeatData heartbeat;
    heartbeat.client_id = "client";
    heartbeat.consumers.push_back(
        {.group_name = group,
         .subscriptions = {*protocol::build_subscription(topic, "*", "TAG"),
                           *protocol::build_subscription("%RETRY%" + group, "*", "TAG")}});
    if (change) change(heartbeat.consumers.front());
    ASSERT_EQ(rig_.call(RequestCode::kHeartBeat, {}, heartbeat.to_json()).code, 0);
  }
  // -1: it is up to the client.
  std::int64_t begin(const std::string& group, const std::string& topic) {
    const auto answer = rig_.call(RequestCode::kQueryConsumerOffset,
                                  {{"consumerGroup", group}, {"topic", topic}, {"queueId", "0"}});
    if (answer.code == 22) return -1;
    EXPECT_EQ(answer.code, 0) << answer.remark.value_or("");
    return std::stoll(std::string(answer.find("offset").value_or("-2")));
  }

  BrokerRig rig_;
};

TEST_F(NewGroup, GetsWhatIsStoredAfterItsFirstHeartbeat) {
  EXPECT_EQ(begin("G", "T"), -1);
  heartbeat("G", "T");
  rig_.send("T", "d");
  EXPECT_EQ(begin("G", "T"), 3);
  heartbeat("G", "T");  // not the first one
  EXPECT_EQ(begin("G", "T"), 3);
  EXPECT_EQ(begin("G", "%RETRY%G"), -1) << "of these, clients read all";
}

TEST_F(NewGroup, GetsTheFirstMessageOfATopicThatWasEmptyOrMissing) {
  heartbeat("G", "New");
  EXPECT_EQ(begin("G", "New"), 0);
  rig_.create_topic("New");
  EXPECT_EQ(begin("G", "New"), 0);
  rig_.send("New", "a");
  EXPECT_EQ(begin("G", "New"), 0);
}

TEST_F(NewGroup, ChoosesItselfUnlessItBeginsWithTheLatest) {
  heartbeat("First", "T",
            [](auto& data) { data.consume_from_where = ConsumeFromWhere::kFirstOffset; });
  heartbeat("Time", "T",
            [](auto& data) { data.consume_from_where = ConsumeFromWhere::kTimestamp; });
  heartbeat("Pull", "T", [](auto& data) { data.consume_type = protocol::ConsumeType::kActively; });
  for (const std::string group : {"First", "Time", "Pull"}) EXPECT_EQ(begin(group, "T"), -1);
}

TEST_F(NewGroup, GoesOnWhereItHasCommitted) {
  heartbeat("G", "T");
  ASSERT_EQ(
      rig_.call(RequestCode::kUpdateConsumerOffset,
                {{"consumerGroup", "G"}, {"topic", "T"}, {"queueId", "0"}, {"commitOffset", "1"}})
          .code,
      0);
  EXPECT_EQ(begin("G", "T"), 1);
}

TEST_F(NewGroup, BeginsAnewWhenItsOffsetsAreDeleted) {
  heartbeat("G", "T");
  rig_.send("T", "d");
  const Fields deleted = {{"groupName", "G"}, {"cleanOffset", "true"}};
  ASSERT_EQ(rig_.call(RequestCode::kDeleteSubscriptionGroup, deleted).code, 0);
  EXPECT_EQ(begin("G", "T"), 4);
}

}  // namespace
}  // namespace gantry::broker::test
