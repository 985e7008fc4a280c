// SPDX-License-Identifier: Apache-2.0
// A whole broker whose wall clock is set while messages wait for their delay.
#include <gtest/gtest.h>

#include <array>

#include "protocol/lock_batch.h"
#include "state/commands.h"
#include "tests/support/free_port.h"
#include "tests/unit/broker/broker_rig.h"

namespace gantry::broker::test {
namespace {

using std::chrono::hours;
using std::chrono::seconds;

class ClockSetTest : public ::testing::Test {
 protected:
  ClockSetTest() {
    rig_.config.message_delay_level = "1s 1h";
    rig_.start();
    rig_.create_topic("T");
  }

  void send_delayed(const std::string& body, int level) {
    rig_.send("T", body, "DELAY\x01" + std::to_string(level) + "\x02");
  }
  std::vector<std::string> arrived() { return BrokerRig::bodies(rig_.pull("T")); }
  // What comes a second later is there, and nothing else is.
  void expect_only_seconds(std::vector<std::string> bodies) {
    send_delayed("second", 1);
    bodies.emplace_back("second");
    EXPECT_TRUE(rig_.eventually([&] { return arrived().size() >= bodies.size(); }));
    EXPECT_EQ(arrived(), bodies);
  }

  BrokerRig rig_;
};

TEST_F(ClockSetTest, BackByLessThanAMinuteANewDelayIsKept) {
  send_delayed("first", 1);
  EXPECT_TRUE(rig_.eventually([&] { return arrived().size() == 1; }));
  rig_.clock.set(-seconds(50));
  send_delayed("hour", 2);
  expect_only_seconds({"first"});
}

// Otherwise it would run through all its attempts at once, and become a dead letter.
TEST_F(ClockSetTest, BackAFailedMessageStillWaitsForItsNextAttempt) {
  const Sent failed = rig_.send("T", "fails");
  rig_.clock.set(-seconds(50));
  const Fields back{
      {"offset", std::to_string(failed.position.v)}, {"group", "G"}, {"delayLevel", "2"}};
  ASSERT_EQ(rig_.call(protocol::RequestCode::kConsumerSendMsgBack, back).code, 0);
  expect_only_seconds({"fails"});
  const auto attempts = [&] { return BrokerRig::bodies(rig_.pull("%RETRY%G")).size(); };
  EXPECT_EQ(attempts(), 0U);
  rig_.clock.move(hours(2));
  rig_.restart();
  EXPECT_TRUE(rig_.eventually([&] { return attempts() == 1; }));
}

TEST_F(ClockSetTest, BackByAnHourAndARestartKeepDelays) {
  send_delayed("hour", 2);
  rig_.clock.set(-hours(1));
  rig_.restart();
  expect_only_seconds({});
}

TEST_F(ClockSetTest, ADelayThatHasPassedIsOver) {
  send_delayed("hour", 2);
  rig_.clock.set(-hours(1));
  rig_.clock.move(hours(2));
  rig_.restart();
  EXPECT_TRUE(rig_.eventually([&] { return arrived().size() == 1; }));
}

// A restart begins a new term, so the broker knows of the lock only what the log says.
TEST_F(ClockSetTest, ANewLeaderThatIsAheadDoesNotGiveAQueueToASecondConsumer) {
  const auto lock = [&](const std::string& client) {
    const protocol::LockBatchRequest request{"G", client, false, {{"T", "b", 0}}};
    const protocol::Command answer =
        rig_.call(protocol::RequestCode::kLockBatchMq, {}, request.to_json());
    EXPECT_EQ(answer.code, 0) << answer.remark.value_or("");
    return answer.body.contains("\"queueId\"");
  };
  ASSERT_TRUE(lock("first"));
  rig_.clock.set(seconds(90));
  rig_.restart();
  EXPECT_FALSE(lock("second"));
  rig_.clock.move(seconds(61));
  EXPECT_TRUE(lock("second")) << "the lock has run its full time";
}

TEST(ClockOfALeader, DoesNotMakeATimeOfDayComeEarlyIfTheOthersDisagree) {
  const std::array<gantry::testing::FreePort, 3> ports;
  std::vector<std::string> addresses;
  addresses.reserve(ports.size());
  for (const auto& port : ports) addresses.push_back("127.0.0.1:" + std::to_string(port.number()));
  std::array<BrokerRig, 3> set;
  for (std::size_t i = 0; i < set.size(); ++i) {
    config::BrokerConfig& config = set[i].config;
    config.raft_initial_members = addresses;
    config.raft_listen_port = ports[i].number();
    config.raft_advertised_address = addresses[i];
    set[i].start();
  }
  BrokerRig* leader = nullptr;
  const auto has_leader = [&] {
    const auto it = std::ranges::find_if(
        set, [](BrokerRig& rig) { return rig.http_get("/v1/node").contains("\"brokerId\": 0"); });
    leader = it == set.end() ? nullptr : &*it;
    return leader != nullptr;
  };
  ASSERT_TRUE(set[0].eventually(has_leader) || set[0].eventually(has_leader));
  ASSERT_TRUE(leader->eventually([&] {
    const std::string page = leader->http_get("/metrics");
    const std::size_t end = page.find('\n', page.find("\ngantry_state_feature_level") + 1);
    return page.substr(0, end).ends_with(" " + std::to_string(state::kSupportedFeatureLevel));
  }));
  leader->create_topic("T");

  leader->clock.set(hours(2));
  leader->send("T", "a second",
               "TIMER_DELAY_SEC\x01"
               "1\x02");  // store time follows meanwhile
  const auto arrived = [&] { return BrokerRig::bodies(leader->pull("T")); };
  ASSERT_TRUE(leader->eventually([&] { return !arrived().empty(); }));
  const std::int64_t in_an_hour = system_clock().wall_ms() + 3'600'000;
  leader->send("T", "in an hour", "TIMER_DELIVER_MS\x01" + std::to_string(in_an_hour) + "\x02");
  leader->send("T", "now");
  EXPECT_EQ(arrived(), (std::vector<std::string>{"a second", "now"}));
}

}  // namespace
}  // namespace gantry::broker::test
