// SPDX-License-Identifier: Apache-2.0
// POP in a whole broker whose clock and disk the test sets.
#include <fmt/core.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/heartbeat.h"
#include "protocol/properties.h"
#include "tests/unit/broker/broker_rig.h"

namespace gantry::broker::test {
namespace {

using protocol::RequestCode;
using protocol::ResponseCode;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using namespace std::chrono_literals;

using Texts = std::vector<std::string>;

class PopTest : public ::testing::Test {
 protected:
  void start() {
    rig_.start();
    rig_.create_topic("T");
  }
  protocol::Command pop(Fields more = {}) {
    more.insert({{"consumerGroup", "G"},
                 {"topic", "T"},
                 {"queueId", "-1"},
                 {"maxMsgNums", "32"},
                 {"invisibleTime", "60000"},
                 {"pollTime", "0"},
                 {"bornTime", std::to_string(rig_.clock.wall_ms())},
                 {"initMode", "0"}});
    return rig_.call(RequestCode::kPopMessage, more);
  }
  Texts popped(Fields more = {}) { return BrokerRig::bodies(pop(std::move(more))); }
  std::int32_t ack(const protocol::Command& answer, std::int64_t offset,
                   const std::string& topic = "T") {
    return rig_.call(RequestCode::kAckMessage, receipt(answer, offset, topic)).code;
  }
  static Fields receipt(const protocol::Command& answer, std::int64_t offset,
                        const std::string& topic = "T") {
    const std::string time(answer.find("popTime").value_or("0"));
    return {{"consumerGroup", "G"},
            {"topic", topic},
            {"queueId", "0"},
            {"extraInfo", fmt::format("{} {} 60000 0 0 b 0 {}", offset, time, offset)},
            {"offset", std::to_string(offset)}};
  }
  std::int64_t committed(const std::string& group = "G") {
    const auto answer = rig_.call(RequestCode::kQueryConsumerOffset,
                                  {{"consumerGroup", group}, {"topic", "T"}, {"queueId", "0"}});
    return std::stoll(std::string(answer.find("offset").value_or("-1")));
  }
  // Lets the first log files expire, while the messages of `group` cannot move.
  void expire_while_retries_are_refused(const std::string& group) {
    const Fields read_only = {{"topic", "%RETRY%" + group + "_T"},
                              {"defaultTopic", "TBW102"},
                              {"readQueueNums", "1"},
                              {"writeQueueNums", "1"},
                              {"perm", "4"},
                              {"topicFilterType", "SINGLE_TAG"}};
    ASSERT_EQ(rig_.call(RequestCode::kUpdateAndCreateTopic, read_only).code, 0);
    for (LogPosition at; at.v < 3 * 16384;) at = rig_.send("T", std::string(1000, 'x')).position;
    rig_.clock.move(100h);
    EXPECT_EQ(rig_.call(RequestCode::kDeleteExpiredCommitLog).code, 0);
  }

  BrokerRig rig_;
};

TEST_F(PopTest, ANewGroupGetsWhatIsStoredAfterItsFirstHeartbeat) {
  rig_.config.access_message_in_memory_max_ratio = 0;  // or it would begin with the first message
  start();
  for (const char* body : {"a", "b", "c"}) rig_.send("T", body);
  protocol::HeartbeatData heartbeat;
  heartbeat.client_id = "client";
  heartbeat.consumers.push_back(
      {.group_name = "G", .subscriptions = {*protocol::build_subscription("T", "*", "TAG")}});
  ASSERT_EQ(rig_.call(RequestCode::kHeartBeat, {}, heartbeat.to_json()).code, 0);
  for (const char* body : {"d", "e"}) rig_.send("T", body);
  EXPECT_THAT(popped({{"initMode", "1"}}), ElementsAre("d", "e"));
  EXPECT_THAT(popped({{"initMode", "1"}, {"consumerGroup", "Offline"}}), ElementsAre("e"));
}

TEST_F(PopTest, MessagesComeAgainUntilTheyAreAcknowledged) {
  start();
  for (const char* body : {"a", "b", "c"}) rig_.send("T", body);
  const auto first = pop();
  EXPECT_THAT(BrokerRig::bodies(first), ElementsAre("a", "b", "c"));
  EXPECT_THAT(popped(), IsEmpty());
  EXPECT_EQ(ack(first, 1), 0);
  EXPECT_EQ(committed(), 0);
  rig_.clock.move(61s);
  const auto second = pop();
  EXPECT_THAT(BrokerRig::bodies(second), ElementsAre("a", "c"));
  EXPECT_EQ(protocol::decode_record(second.body)->reconsume_times, 1);
  EXPECT_EQ(ack(first, 0), 0) << "without effect: it has come again";
  EXPECT_EQ(committed(), 0);
  EXPECT_EQ(ack(second, 0), 0);
  EXPECT_EQ(committed(), 2);
  EXPECT_EQ(ack(second, 2), 0);
  EXPECT_EQ(committed(), 3);
  rig_.clock.move(61s);
  EXPECT_THAT(popped(), IsEmpty());
}

TEST_F(PopTest, ARestartKeepsWhatWasTakenAndWhatWasAcknowledged) {
  start();
  for (const char* body : {"a", "b", "c", "d"}) rig_.send("T", body);
  const auto first = pop({{"maxMsgNums", "3"}});
  EXPECT_EQ(ack(first, 1), 0);
  rig_.restart();
  EXPECT_THAT(popped(), ElementsAre("d")) << "the others are still with a consumer";
  EXPECT_EQ(ack(first, 2), 0);
  rig_.restart_cold();
  rig_.clock.move(61s);
  EXPECT_THAT(popped(), ElementsAre("a", "d"));
}

TEST_F(PopTest, AGroupThatIsMovedBeginsThere) {
  start();
  for (const char* body : {"a", "b", "c"}) rig_.send("T", body);
  const auto first = pop();
  EXPECT_EQ(ack(first, 0), 0);
  EXPECT_EQ(
      rig_.call(RequestCode::kUpdateConsumerOffset,
                {{"consumerGroup", "G"}, {"topic", "T"}, {"queueId", "0"}, {"commitOffset", "2"}})
          .code,
      0);
  const auto second = pop();
  EXPECT_THAT(BrokerRig::bodies(second), ElementsAre("c")) << "as a consumer that pulls has said";
  EXPECT_EQ(rig_.call(RequestCode::kInvokeBrokerToResetOffset, {{"group", "G"},
                                                                {"topic", "T"},
                                                                {"timestamp", "-1"},
                                                                {"queueId", "0"},
                                                                {"offset", "1"},
                                                                {"isForce", "true"}})
                .code,
            0);
  EXPECT_THAT(popped(), ElementsAre("b", "c")) << "as a tool has said";
}

TEST_F(PopTest, AGroupGetsOnlySoManyWithoutAnAcknowledgement) {
  rig_.config.pop_inflight_message_threshold = 2;
  start();
  for (const char* body : {"a", "b", "c"}) rig_.send("T", body);
  const auto first = pop({{"maxMsgNums", "2"}});
  EXPECT_THAT(BrokerRig::bodies(first), ElementsAre("a", "b"));
  EXPECT_THAT(popped(), IsEmpty());
  EXPECT_EQ(ack(first, 0), 0);
  EXPECT_THAT(popped(), ElementsAre("c"));
}

TEST_F(PopTest, AFilterIsPassedWithoutMessages) {
  start();
  for (int i = 0; i < 5000; ++i)
    rig_.send("T", "x",
              "TAGS\x01"
              "A\x02");
  rig_.send("T", "wanted",
            "TAGS\x01"
            "B\x02");
  EXPECT_THAT(popped({{"exp", "B"}}), ElementsAre("wanted"));
  EXPECT_EQ(committed(), 5000);
}

// The client asks with a pop, which passes what the filter leaves out; to be told changes nothing.
TEST_F(PopTest, WhoeverOnlyAsksIsAnsweredWhateverTheFilterLeavesOut) {
  start();
  for (int i = 0; i < 5000; ++i) {
    rig_.send("T", "x",
              "TAGS\x01"
              "A\x02");
  }
  const auto has_messages = [this] {
    const auto answer =
        rig_.call(RequestCode::kNotification, {{"consumerGroup", "G"},
                                               {"topic", "T"},
                                               {"queueId", "-1"},
                                               {"pollTime", "0"},
                                               {"bornTime", std::to_string(rig_.clock.wall_ms())},
                                               {"exp", "B"}});
    return std::string(answer.find("hasMsg").value_or(""));
  };
  EXPECT_EQ(has_messages(), "true") << "there may be some";
  EXPECT_THAT(popped({{"exp", "B"}}), IsEmpty());
  EXPECT_EQ(has_messages(), "false");
}

// A queue that the first answer had no room for is no queue that was read.
TEST_F(PopTest, AGroupThatBeginsAtTheEndDoesSoInEachQueue) {
  rig_.config.init_pop_offset_by_check_msg_in_mem = false;
  rig_.start();
  rig_.create_topic("T", 2);
  for (const int queue : {0, 1}) {
    for (const char* body : {"old", "old", "last"}) rig_.send("T", body, {}, queue);
  }
  const Fields one = {{"initMode", "1"}, {"maxMsgNums", "1"}};
  EXPECT_THAT(popped(one), ElementsAre("last"));
  EXPECT_THAT(popped(one), ElementsAre("last"));
  EXPECT_THAT(popped(one), IsEmpty());
}

TEST_F(PopTest, InOrderTheSameAttemptGetsTheSameMessages) {
  start();
  for (const char* body : {"a", "b", "c"}) rig_.send("T", body);
  const Fields ordered = {{"order", "true"}, {"maxMsgNums", "2"}, {"attemptId", "one"}};
  EXPECT_THAT(popped(ordered), ElementsAre("a", "b"));
  EXPECT_THAT(popped({{"order", "true"}, {"attemptId", "two"}}), IsEmpty());
  const auto again = pop(ordered);
  EXPECT_THAT(BrokerRig::bodies(again), ElementsAre("a", "b")) << "its answer was lost";
  EXPECT_EQ(protocol::decode_record(again.body)->reconsume_times, 0);
  EXPECT_EQ(ack(again, 0), 0);
  EXPECT_EQ(ack(again, 1), 0);
  EXPECT_THAT(popped({{"order", "true"}, {"attemptId", "two"}}), ElementsAre("c"));
}

TEST_F(PopTest, TheLagIsWhatIsNotAcknowledged) {
  start();
  for (const char* body : {"a", "b", "c", "d", "e"}) rig_.send("T", body);
  const auto first = pop({{"maxMsgNums", "4"}});
  EXPECT_EQ(ack(first, 1), 0);
  EXPECT_EQ(ack(first, 2), 0);
  const std::string metrics = rig_.http_get("/metrics");
  const auto value = [&](const std::string& name) {
    const std::size_t at = metrics.find("\nrocketmq_consumer_" + name + "{");
    const std::size_t end = metrics.find('\n', at + 1);
    const std::string line = metrics.substr(at + 1, end - at - 1);
    return line.substr(line.rfind(' ') + 1);
  };
  EXPECT_EQ(value("lag_messages"), "3");
  EXPECT_EQ(value("inflight_messages"), "2");
  EXPECT_EQ(value("ready_messages"), "1");
}

TEST_F(PopTest, ColdMessagesAreFetched) {
  start();
  for (const char* body : {"a", "b", "c"}) rig_.send("T", body);
  EXPECT_THAT(popped({{"maxMsgNums", "1"}}), ElementsAre("a"));
  rig_.restart_cold();
  rig_.files.cold = true;
  rig_.clock.move(61s);
  EXPECT_THAT(popped(), ElementsAre("a", "b", "c"));
  EXPECT_EQ(rig_.files.blocking_reads, 0);
  EXPECT_GT(rig_.files.cold_reads, 0);
}

// More of them than the cache holds: a look that began again after each fetch would never end.
TEST_F(PopTest, AFilterGetsThroughManyColdMessages) {
  rig_.config.mapped_file_size_commit_log = 8 << 20;
  rig_.config.max_message_size = 128 << 10;
  rig_.config.enable_property_filter = true;
  start();
  for (int i = 0; i < 200; ++i) rig_.send("T", std::string(100'000, 'x'), "kind\x01other\x02");
  rig_.send("T", "wanted", "kind\x01wanted\x02");
  rig_.restart_cold();
  rig_.files.cold = true;
  EXPECT_THAT(popped({{"expType", "SQL92"}, {"exp", "kind = 'wanted'"}, {"pollTime", "5000"}}),
              ElementsAre("wanted"));
  EXPECT_EQ(rig_.files.blocking_reads, 0);
}

// The log file has to go, and a message in it that nobody has acknowledged must not.
TEST_F(PopTest, BeforeALogFileGoesItsMessagesMoveToTheRetryTopic) {
  start();
  rig_.send("T", "kept");
  const auto first = pop();
  EXPECT_THAT(BrokerRig::bodies(first), ElementsAre("kept"));
  for (LogPosition at; at.v < 3 * 16384;) at = rig_.send("T", std::string(1000, 'x')).position;
  rig_.clock.move(100h);
  EXPECT_EQ(rig_.call(RequestCode::kDeleteExpiredCommitLog).code, 0);
  EXPECT_TRUE(rig_.eventually([&] {
    const auto answer = rig_.call(RequestCode::kGetMinOffset, {{"topic", "T"}, {"queueId", "0"}});
    return answer.find("offset") != "0";
  }));
  Texts found;
  EXPECT_TRUE(rig_.eventually([&] {
    for (std::string& body : popped()) {
      if (body == "kept") found.push_back(std::move(body));
    }
    return !found.empty();
  }));
  EXPECT_THAT(found, ElementsAre("kept"));
}

TEST_F(PopTest, AMessageThatMovesDuringItsLeaseWaitsAsADelayedOne) {
  rig_.config.message_delay_level = "1s 5s 30s 2m";
  start();
  rig_.send("T", "kept");
  for (LogPosition at; at.v < 3 * 16384;) at = rig_.send("T", std::string(1000, 'x')).position;
  EXPECT_THAT(popped({{"maxMsgNums", "1"}, {"invisibleTime", "360090000"}}), ElementsAre("kept"));
  rig_.clock.move(100h);  // 90 s of the lease are left
  EXPECT_EQ(rig_.call(RequestCode::kDeleteExpiredCommitLog).code, 0);
  ASSERT_TRUE(rig_.eventually([&] { return committed() > 0; }));
  const Fields third_level = {{"topic", "SCHEDULE_TOPIC_XXXX"}, {"queueId", "2"}};
  EXPECT_EQ(rig_.call(RequestCode::kGetMaxOffset, third_level).find("offset"), "1");
  rig_.clock.move(3min);
  rig_.restart();  // the clock does not move timers
  EXPECT_TRUE(rig_.eventually([&] { return std::ranges::count(popped(), "kept") > 0; }));
}

TEST_F(PopTest, AfterADayWithoutAnAcknowledgementAMessageMovesUnlessOrderMatters) {
  start();
  for (const char* body : {"old", "young"}) rig_.send("T", body);
  // Groups are looked at in the order of their names, so "G" comes last.
  for (const Fields& group :
       {Fields{{"consumerGroup", "A"}, {"order", "true"}},
        Fields{{"consumerGroup", "C"}, {"invisibleTime", "100000000"}}, Fields{}}) {
    Fields one = group;
    one["maxMsgNums"] = "1";
    EXPECT_THAT(popped(one), ElementsAre("old"));
  }
  rig_.clock.move(2h);
  EXPECT_THAT(popped({{"consumerGroup", "B"}}), ElementsAre("old", "young"));
  EXPECT_THAT(popped(), ElementsAre("old", "young"));
  rig_.clock.move(23h);
  const auto has_moved = [&] { return committed() > 0; };
  ASSERT_TRUE(rig_.eventually(has_moved) || rig_.eventually(has_moved)) << "once in ten seconds";
  EXPECT_EQ(committed(), 1);
  EXPECT_EQ(committed("A"), 0) << "it consumes in order";
  EXPECT_EQ(committed("B"), 0) << "it began later";
  EXPECT_EQ(committed("C"), 0) << "it has asked for more than a day";
  protocol::Command retry;
  ASSERT_TRUE(rig_.eventually([&] {
    retry = pop({{"maxMsgNums", "1"}});
    return BrokerRig::bodies(retry) == Texts{"old"};
  }));
  EXPECT_EQ(protocol::decode_record(retry.body)->reconsume_times, 2);
}

TEST_F(PopTest, AGroupWhoseMessagesCannotMoveHoldsUpNoOther) {
  start();
  rig_.send("T", "kept");
  for (const char* group : {"F", "G"}) {
    EXPECT_THAT(popped({{"consumerGroup", group}}), ElementsAre("kept"));
  }
  expire_while_retries_are_refused("F");
  EXPECT_TRUE(rig_.eventually([&] { return committed("G") == 1; }));
  EXPECT_EQ(committed("F"), 0);
  EXPECT_THAT(popped({{"consumerGroup", "F"}, {"maxMsgNums", "1"}}), ElementsAre("kept"))
      << "its file has stayed";
}

TEST_F(PopTest, TheSearchBeforeATrimReachesLeasesBehindManyOtherGroups) {
  start();
  rig_.send("T", "kept");
  constexpr int kGroups = 600;  // three slices
  for (int i = 0; i < kGroups; ++i) {
    ASSERT_THAT(popped({{"consumerGroup", fmt::format("A{}", i)}}), ElementsAre("kept"));
  }
  for (const char* group : {"Y", "Z"}) {
    ASSERT_THAT(popped({{"consumerGroup", group}}), ElementsAre("kept"));
  }
  expire_while_retries_are_refused("Y");
  ASSERT_TRUE(rig_.eventually([&] { return committed("Z") == 1; }));
  for (int i = 0; i < kGroups; ++i) ASSERT_EQ(committed(fmt::format("A{}", i)), 1) << i;
  EXPECT_THAT(popped({{"consumerGroup", "Y"}, {"maxMsgNums", "1"}}), ElementsAre("kept"))
      << "its file has stayed";
}

TEST_F(PopTest, NoLengthOfPropertiesKeepsALogFile) {
  rig_.config.mapped_file_size_commit_log = 128 << 10;
  start();
  rig_.send("T", "long", "long\x01" + std::string(32'600, 'x') + "\x02");
  EXPECT_THAT(popped(), ElementsAre("long"));
  for (LogPosition at; at.v < 3 * (128 << 10);)
    at = rig_.send("T", std::string(4000, 'x')).position;
  rig_.clock.move(100h);
  EXPECT_EQ(rig_.call(RequestCode::kDeleteExpiredCommitLog).code, 0);
  ASSERT_TRUE(rig_.eventually([&] {
    const auto answer = rig_.call(RequestCode::kGetMinOffset, {{"topic", "T"}, {"queueId", "0"}});
    return answer.find("offset") != "0";
  }));
  EXPECT_THAT(BrokerRig::bodies(rig_.pull("%DLQ%G")), ElementsAre("long"));
}

TEST_F(PopTest, APeekPassesAQueueWhoseMessagesAreDeleted) {
  rig_.start();
  rig_.create_topic("T", 2);
  rig_.send("T", "deleted", {}, 1);
  for (LogPosition at; at.v < 3 * 16384;) at = rig_.send("T", std::string(1000, 'x')).position;
  rig_.clock.move(100h);
  EXPECT_EQ(rig_.call(RequestCode::kDeleteExpiredCommitLog).code, 0);
  EXPECT_TRUE(rig_.eventually([&] {
    const auto answer = rig_.call(RequestCode::kGetMinOffset, {{"topic", "T"}, {"queueId", "1"}});
    return answer.find("offset") == "1";
  }));
  const auto answer =
      rig_.call(RequestCode::kPeekMessage,
                {{"consumerGroup", "G"}, {"topic", "T"}, {"queueId", "-1"}, {"maxMsgNums", "32"}});
  EXPECT_FALSE(BrokerRig::bodies(answer).empty());
  EXPECT_TRUE(answer.find("msgOffsetInfo").value_or("").starts_with("0 0 "));
}

}  // namespace
}  // namespace gantry::broker::test
