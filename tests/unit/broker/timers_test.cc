// SPDX-License-Identifier: Apache-2.0
// Messages with a delivery time of their own, in a broker whose clock the test moves.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/properties.h"
#include "protocol/recall_handle.h"
#include "protocol/timer_bodies.h"
#include "tests/unit/broker/broker_rig.h"

namespace gantry::broker::test {
namespace {

using protocol::RequestCode;
using protocol::ResponseCode;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Pair;
using namespace std::chrono_literals;

std::string property(const std::string& name, const std::string& value) {
  return name + "\x01" + value + "\x02";
}
std::string after(std::chrono::seconds delay) {
  return property("TIMER_DELAY_SEC", std::to_string(delay.count()));
}

class TimersTest : public ::testing::Test {
 protected:
  TimersTest() { rig_.config.recall_message_enable = true; }
  void start() {
    rig_.start();
    rig_.create_topic("T");
  }

  std::vector<std::string> arrived() { return BrokerRig::bodies(rig_.pull("T")); }
  void expect_to_arrive(const std::vector<std::string>& bodies) {
    EXPECT_TRUE(rig_.eventually([&] { return arrived().size() >= bodies.size(); }));
    EXPECT_EQ(arrived(), bodies);
  }
  protocol::Command send_raw(const std::string& body, const std::string& properties) {
    return rig_.call(RequestCode::kSendMessageV2,
                     {{"a", "P"},
                      {"b", "T"},
                      {"c", "TBW102"},
                      {"d", "4"},
                      {"e", "0"},
                      {"f", "0"},
                      {"g", "1700000000000"},
                      {"h", "0"},
                      {"i", properties},
                      {"j", "0"}},
                     body);
  }
  std::string send_for_recall(const std::string& body, const std::string& properties) {
    const auto answer = send_raw(body, properties);
    EXPECT_EQ(answer.code, 0) << answer.remark.value_or("");
    return std::string(answer.find("recallHandle").value_or(""));
  }
  // How many messages wait, by topic.
  std::map<std::string, std::int64_t> waiting() {
    const auto answer = rig_.call(RequestCode::kGetTimerMetrics);
    EXPECT_EQ(answer.code, 0) << answer.remark.value_or("");
    const auto metrics = protocol::TimerMetrics::from_json(answer.body).value();
    std::map<std::string, std::int64_t> counts;
    for (const auto& [topic, t] : metrics.topics) {
      if (t.count != 0) counts[topic] = t.count;
    }
    return counts;
  }
  protocol::Command recall(const std::string& handle) {
    return rig_.call(RequestCode::kRecallMessage, {{"topic", "T"}, {"recallHandle", handle}});
  }

  BrokerRig rig_;
};

TEST_F(TimersTest, ComeInTheOrderOfTheirTimesAndNotBefore) {
  start();
  rig_.send("T", "late", after(3h));
  rig_.send("T", "early", after(1h));
  rig_.send("T", "now");
  rig_.send("T", "was due", property("TIMER_DELIVER_MS", "1000"));
  rig_.clock.move(59min);
  rig_.send("T", "a second later", after(1s));  // when it is there, the others could be
  expect_to_arrive({"now", "was due", "a second later"});
  rig_.clock.move(2min);
  expect_to_arrive({"now", "was due", "a second later", "early"});
  rig_.clock.move(2h);
  expect_to_arrive({"now", "was due", "a second later", "early", "late"});
}

TEST_F(TimersTest, ATimeOfDayFollowsTheWallClockAndADelayDoesNot) {
  start();
  const std::int64_t in_an_hour = rig_.clock.wall_ms() + 3'600'000;
  rig_.send("T", "time of day", property("TIMER_DELIVER_MS", std::to_string(in_an_hour)));
  rig_.send("T", "delay", after(61min));
  rig_.clock.set(-90min);
  rig_.clock.move(62min);
  expect_to_arrive({"delay"});
  EXPECT_TRUE(rig_.eventually([&] { return waiting() == decltype(waiting()){{"T", 1}}; }));
  rig_.send("T", "later delay", after(70min));
  rig_.clock.move(71min);  // it is postponed a second time
  expect_to_arrive({"delay", "later delay"});
  rig_.restart();
  rig_.clock.move(2h);
  expect_to_arrive({"delay", "later delay", "time of day"});
  rig_.restart_cold();
  rig_.send("T", "last", after(1s));
  expect_to_arrive({"delay", "later delay", "time of day", "last"});
}

TEST_F(TimersTest, NoLengthOfPropertiesStopsThoseBehind) {
  rig_.config.mapped_file_size_commit_log = 8 << 20;
  start();
  std::int64_t taken = 0, refused = 0;
  for (std::size_t bytes = 32'000; bytes < 32'700; bytes += 20) {
    const auto answer = send_raw("long", after(1s) + property("long", std::string(bytes, 'x')));
    ++(answer.code == 0 ? taken : refused);
  }
  EXPECT_GT(taken, 0);
  EXPECT_GT(refused, 0);
  rig_.send("T", "behind", after(2s));
  const Fields last = {{"queueOffset", std::to_string(taken)}};
  EXPECT_TRUE(rig_.eventually([&] { return !BrokerRig::bodies(rig_.pull("T", last)).empty(); }));
}

TEST_F(TimersTest, CannotBeForged) {
  start();
  const auto answer = rig_.call(RequestCode::kSendMessageV2,
                                {{"a", "P"},
                                 {"b", "rmq_sys_wheel_timer"},
                                 {"c", "TBW102"},
                                 {"d", "4"},
                                 {"e", "0"},
                                 {"f", "0"},
                                 {"g", "1"},
                                 {"h", "0"},
                                 {"i", property("REAL_TOPIC", "T")}},
                                "forged");
  EXPECT_THAT(answer.remark.value_or(""), HasSubstr("forbidden"));
  rig_.send("T", "first", after(1s) + property("TIMER_POSTPONED_FROM_MS", "9000000000000000"));
  expect_to_arrive({"first"});
  rig_.send("T", "second", after(1s));
  expect_to_arrive({"first", "second"});
}

TEST_F(TimersTest, AreDeliveredOnceOverRestarts) {
  start();
  for (int i = 0; i < 3; ++i) rig_.send("T", std::to_string(i), after(1h * (i + 1)));
  rig_.clock.move(61min);
  expect_to_arrive({"0"});
  rig_.restart();
  rig_.clock.move(1h);
  expect_to_arrive({"0", "1"});
  rig_.clock.move(1h);
  rig_.restart_cold();
  expect_to_arrive({"0", "1", "2"});
}

TEST_F(TimersTest, AMessageSaysWhenItWaited) {
  start();
  rig_.send("T", "x", after(1s));
  expect_to_arrive({"x"});
  const auto answer = rig_.pull("T");
  const auto record = protocol::decode_record(answer.body);
  ASSERT_TRUE(record);
  const auto value = [&](std::string_view name) {
    return std::stoll(std::string(protocol::find_property(record->properties, name).value_or("0")));
  };
  EXPECT_EQ(value("TIMER_OUT_MS") % 1000, 0);
  EXPECT_GE(value("TIMER_DEQUEUE_MS"), value("TIMER_OUT_MS") + 1000);
  EXPECT_GE(value("TIMER_DEQUEUE_MS") - value("TIMER_ENQUEUE_MS"), 1000);
  EXPECT_EQ(value("TIMER_DELAY_SEC"), 1);
  EXPECT_EQ(record->prepared_transaction_offset, 0);
}

TEST_F(TimersTest, OneThatIsRecalledDoesNotCome) {
  start();
  const std::string handle = send_for_recall("recalled", after(1h));
  send_for_recall("kept", after(1h));
  const auto read = protocol::decode_recall_handle(handle);
  ASSERT_TRUE(read);
  EXPECT_EQ(read->topic, "T");
  const auto answer = recall(handle);
  EXPECT_EQ(answer.code, 0) << answer.remark.value_or("");
  EXPECT_EQ(answer.find("msgId"), read->unique_key);
  rig_.clock.move(61min);
  expect_to_arrive({"kept"});
  rig_.send("T", "after", after(1s));
  expect_to_arrive({"kept", "after"});
  const auto too_late = recall(handle);
  EXPECT_EQ(too_late.code, protocol::to_int(ResponseCode::kIllegalOperation))
      << too_late.remark.value_or("");
  EXPECT_EQ(recall("rubbish").code, protocol::to_int(ResponseCode::kIllegalOperation));
}

TEST_F(TimersTest, ThoseThatWaitAreCountedByTopic) {
  start();
  rig_.create_topic("U");
  for (int i = 0; i < 100; ++i) rig_.send("T", std::to_string(i), after(1h));
  rig_.send("U", "x", after(3h));
  const std::string handle = send_for_recall("recalled", after(2h));
  EXPECT_THAT(waiting(), ElementsAre(Pair("T", 101), Pair("U", 1)));
  rig_.send("U", "y", after(1h));
  EXPECT_EQ(recall(handle).code, 0);
  EXPECT_THAT(waiting(), ElementsAre(Pair("T", 101), Pair("U", 2)));
  rig_.clock.move(61min);
  EXPECT_TRUE(rig_.eventually(
      [&] { return waiting() == std::map<std::string, std::int64_t>{{"T", 1}, {"U", 1}}; }));
  rig_.restart_cold();
  EXPECT_THAT(waiting(), ElementsAre(Pair("T", 1), Pair("U", 1)));
  rig_.clock.move(1h);
  EXPECT_TRUE(rig_.eventually([&] { return waiting().size() == 1; })) << "the recalled one";
  EXPECT_EQ(rig_.files.blocking_reads, 0);
}

TEST_F(TimersTest, ThoseThatHaveComeDoNotCount) {
  start();
  for (int i = 0; i < 1100; ++i) rig_.send("T", "x", after(1min));
  rig_.clock.move(2min);
  EXPECT_TRUE(rig_.eventually([&] { return waiting().empty(); }));
  rig_.send("T", "y", after(1h));
  rig_.restart_cold();
  EXPECT_THAT(waiting(), ElementsAre(Pair("T", 1)));
}

TEST_F(TimersTest, TheCheckpointSaysHowFarTheyAre) {
  start();
  rig_.send("T", "x", after(1h));
  const auto answer = rig_.call(RequestCode::kGetTimerCheckPoint);
  ASSERT_EQ(answer.code, 0) << answer.remark.value_or("");
  const auto checkpoint = protocol::TimerCheckpoint::decode(answer.body).value();
  EXPECT_EQ(answer.body.size(), 56U);
  EXPECT_EQ(checkpoint.queue_offset, 1);
  EXPECT_NEAR(static_cast<double>(checkpoint.next_ms), static_cast<double>(rig_.clock.wall_ms()),
              60'000);
}

TEST_F(TimersTest, WhatCannotBeIsRefused) {
  start();
  for (const std::string& value :
       {std::string("259201"), std::string("soon"), std::string("9223372036854775807")}) {
    const auto answer = send_raw("x", property("TIMER_DELAY_SEC", value));
    EXPECT_EQ(answer.code, protocol::to_int(ResponseCode::kMessageIllegal)) << value;
    EXPECT_THAT(answer.remark.value_or(""), HasSubstr("timerMaxDelaySec"));
  }
  EXPECT_EQ(send_raw("x", after(259200s)).code, 0);
  // Its commit would publish it before its time.
  const auto both =
      send_raw("x", property("TRAN_MSG", "true") + property("PGROUP", "P") + after(1s));
  EXPECT_EQ(both.code, protocol::to_int(ResponseCode::kMessageIllegal));
  EXPECT_THAT(both.remark.value_or(""), HasSubstr("transaction"));
}

TEST_F(TimersTest, OldLogFilesGoWithoutTheMessagesThatWaitInThem) {
  rig_.config.timer_max_delay_sec = 40 * 86400;
  rig_.config.file_reserved_time_hours = 72;
  start();
  rig_.send("T", "in forty days", after(std::chrono::days(40)));
  rig_.send("T", "in an hour", after(1h));
  const std::string handle = send_for_recall("recalled", after(std::chrono::days(39)));
  EXPECT_EQ(recall(handle).code, 0);
  const auto fill = [&] {
    for (int i = 0; i < 40; ++i) rig_.send("F", std::string(1000, 'x'));
  };
  rig_.create_topic("F");
  const auto begin = [&] {
    const auto info = rig_.call(RequestCode::kGetBrokerRuntimeInfo).body;
    return std::stoll(info.substr(info.find("\"commitLogMinOffset\":\"") + 22));
  };
  rig_.clock.move(1h);
  expect_to_arrive({"in an hour"});
  std::int64_t before = 0;
  for (int days = 4; days < 40; days += 12) {  // each time all that was there is too old
    fill();
    rig_.clock.move(std::chrono::days(12));
    fill();
    EXPECT_EQ(rig_.call(RequestCode::kDeleteExpiredCommitLog).code, 0);
    EXPECT_TRUE(rig_.eventually([&] { return begin() > before; }));
    before = begin();
    if (days == 16) rig_.restart();
  }
  EXPECT_THAT(arrived(), IsEmpty());  // the first one is gone with its file
  rig_.clock.move(std::chrono::days(4));
  EXPECT_TRUE(rig_.eventually([&] {
    return rig_.call(RequestCode::kGetMaxOffset, {{"topic", "T"}, {"queueId", "0"}})
               .find("offset") == "2";
  }));
}

}  // namespace
}  // namespace gantry::broker::test
