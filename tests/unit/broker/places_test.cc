// SPDX-License-Identifier: Apache-2.0
// A consumer's place remembers what its requests resolve to. Each change must still take effect at
// the next request on the same connection.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "protocol/heartbeat.h"
#include "protocol/subscription_group_config.h"
#include "tests/unit/broker/broker_rig.h"

namespace gantry::broker::test {
namespace {

using protocol::Command;
using protocol::RequestCode;
using protocol::ResponseCode;
using ::testing::ElementsAre;

constexpr std::int32_t kForbidden = protocol::to_int(ResponseCode::kNoPermission);

class PlacesTest : public ::testing::Test {
 protected:
  PlacesTest() {
    rig_.start();
    rig_.create_topic("T", 2);
    set_group(true);
  }

  void change(RequestCode code, const Fields& fields, std::string body = {}) {
    const Command response = rig_.call(code, fields, std::move(body));
    ASSERT_EQ(response.code, 0) << response.remark.value_or("");
  }
  void set_group(bool may_consume) {
    protocol::SubscriptionGroupConfig config;
    config.group_name = "G";
    config.consume_enable = may_consume;
    change(RequestCode::kUpdateAndCreateSubscriptionGroup, {}, config.to_json());
  }
  void set_topic(const std::string& permission, const std::string& queues) {
    change(RequestCode::kUpdateAndCreateTopic, {{"topic", "T"},
                                                {"readQueueNums", queues},
                                                {"writeQueueNums", "2"},
                                                {"perm", permission},
                                                {"topicFilterType", "SINGLE_TAG"}});
  }
  void send(const std::string& tag, int queue = 1) {
    rig_.send("T", tag, "TAGS\x01" + tag + "\x02", queue);
  }
  Command pull(Fields more = {}) {
    more.insert({"queueId", "1"});
    return rig_.pull("T", std::move(more));
  }
  Command pull_and_commit(int offset) {
    const std::string text = std::to_string(offset);
    return pull({{"sysFlag", "5"}, {"queueOffset", text}, {"commitOffset", text}});
  }
  Command pop(const std::string& expression = "*", const std::string& queue = "1") {
    return rig_.call(RequestCode::kPopMessage, {{"consumerGroup", "G"},
                                                {"topic", "T"},
                                                {"queueId", queue},
                                                {"maxMsgNums", "32"},
                                                {"invisibleTime", "60000"},
                                                {"pollTime", "0"},
                                                {"bornTime", std::to_string(rig_.clock.wall_ms())},
                                                {"expType", "TAG"},
                                                {"exp", expression},
                                                {"initMode", "0"}});
  }
  std::string committed() {
    const Command response = rig_.call(RequestCode::kQueryConsumerOffset,
                                       {{"consumerGroup", "G"}, {"topic", "T"}, {"queueId", "1"}});
    return std::string(response.find("offset").value_or("none"));
  }

  BrokerRig rig_;
};

TEST_F(PlacesTest, EachRuleAppliesToTheNextPullAndPop) {
  const auto set_broker = [&](const std::string& permission) {
    change(RequestCode::kUpdateBrokerConfig, {}, "brokerPermission=" + permission);
  };
  const auto set_readable = [&](const std::string& readable) {
    change(RequestCode::kUpdateAndGetGroupForbidden,
           {{"group", "G"}, {"topic", "T"}, {"readable", readable}});
  };
  const std::map<std::string, std::function<void(bool)>> rules = {
      {"group", [&](bool allows) { set_group(allows); }},
      {"topic", [&](bool allows) { set_topic(allows ? "6" : "2", "2"); }},
      {"queues", [&](bool allows) { set_topic("6", allows ? "2" : "1"); }},
      {"broker", [&](bool allows) { set_broker(allows ? "6" : "2"); }},
      {"ban", [&](bool allows) { set_readable(allows ? "true" : "false"); }}};
  for (const auto& [name, set] : rules) {
    for (int i = 0; i < 2; ++i) {
      send("a");
      EXPECT_EQ(pull().code, 0) << name;
      EXPECT_EQ(pop().code, 0) << name;
    }
    send("a");
    set(false);
    for (const Command& response : {pull(), pull(), pop(), pop()}) {
      EXPECT_TRUE(response.code == kForbidden || name == "queues") << name;
      EXPECT_EQ(response.body, "") << name;
    }
    set(true);
  }
}

TEST_F(PlacesTest, ARequestsOwnSubscriptionCanChange) {
  for (const char* tag : {"a", "b", "a", "b"}) {
    send("a");
    send("b");
    EXPECT_THAT(BrokerRig::bodies(pop(tag)), ElementsAre(tag));
    EXPECT_THAT(BrokerRig::bodies(pull({{"subscription", tag}})), ::testing::Each(tag));
  }
}

TEST_F(PlacesTest, AHeartbeatChangesTheFilterOfTheNextPull) {
  send("a");
  send("b");
  std::int64_t version = 1;
  for (const char* tag : {"a", "b", "a"}) {
    auto subscription = protocol::build_subscription("T", tag, "TAG").value();
    subscription.sub_version = ++version;
    protocol::HeartbeatData heartbeat;
    heartbeat.client_id = "client";
    heartbeat.consumers.push_back({.group_name = "G", .subscriptions = {subscription}});
    change(RequestCode::kHeartBeat, {}, heartbeat.to_json());
    for (int i = 0; i < 2; ++i) {
      EXPECT_THAT(BrokerRig::bodies(pull({{"sysFlag", "0"}, {"subVersion", "1"}})),
                  ElementsAre(tag));
    }
  }
}

TEST_F(PlacesTest, AResetInterruptsCommits) {
  for (int offset = 0; offset < 4; ++offset) {
    send("a");
    EXPECT_EQ(pull_and_commit(offset).code, 0);
    EXPECT_EQ(committed(), std::to_string(offset));
  }
  rig_.call(RequestCode::kInvokeBrokerToResetOffset,
            {{"topic", "T"}, {"group", "G"}, {"queueId", "1"}, {"offset", "1"}});
  const Command moved = pull_and_commit(4);
  EXPECT_EQ(moved.code, protocol::to_int(ResponseCode::kPullOffsetMoved));
  EXPECT_EQ(moved.find("nextBeginOffset"), "1");
  EXPECT_EQ(committed(), "1");
  EXPECT_EQ(pull_and_commit(2).code, 0);
  EXPECT_EQ(pull_and_commit(3).code, 0);
  rig_.restart();
  EXPECT_EQ(committed(), "3");
}

TEST_F(PlacesTest, ATopicThatIsMadeAgainHasNewQueues) {
  for (const char* tag : {"old", "new"}) {
    EXPECT_EQ(pull().body, "");
    send(tag);
    for (int i = 0; i < 2; ++i) EXPECT_THAT(BrokerRig::bodies(pull()), ElementsAre(tag));
    EXPECT_THAT(BrokerRig::bodies(pop()), ElementsAre(tag));
    change(RequestCode::kDeleteTopicInBroker, {{"topic", "T"}});
    EXPECT_EQ(pull().code, protocol::to_int(ResponseCode::kTopicNotExist));
    rig_.create_topic("T", 2);
  }
}

TEST_F(PlacesTest, APopFindsANewQueue) {
  send("a");
  EXPECT_THAT(BrokerRig::bodies(pop("*", "-1")), ElementsAre("a"));
  rig_.create_topic("T", 3);
  send("b", 2);
  EXPECT_THAT(BrokerRig::bodies(pop("*", "-1")), ElementsAre("b"));
}

}  // namespace
}  // namespace gantry::broker::test
