// SPDX-License-Identifier: Apache-2.0
// Who may belong to a broker set: what is refused, with which reason, and that the log says so once
// however often it is asked for. The newcomers are transports that say of themselves what the test
// wants. And what a change of leader is for clients of the member that led.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <future>
#include <nlohmann/json.hpp>

#include "protocol/ha_runtime_info.h"
#include "state/commands.h"
#include "tests/support/log_lines.h"
#include "tests/unit/broker/broker_rig.h"
#include "tests/unit/raft_transport/peer_test_util.h"

namespace gantry::broker::test {
namespace {

using gantry::testing::LogLines;
using protocol::Command;
using protocol::RequestCode;
using raft_transport::member_id;
using raft_transport::Station;
using ::testing::ContainsRegex;
using ::testing::HasSubstr;
using ::testing::Matches;

constexpr auto kRefused = "membership change rejected";

// Fits into the rig's broker set.
class Newcomer : public Station {
 public:
  Newcomer(const BrokerRig& rig, char digit) : Station(digit) {
    hello.cluster = rig.config.broker_cluster_name;
    hello.broker_name = rig.config.broker_name;
    hello.file_bytes = rig.config.mapped_file_size_commit_log;
    hello.feature_level = 1000;
    hello.process = static_cast<std::uint64_t>(digit);
  }
};

// The answer that is not "ask again in a moment".
HttpAnswer decided(BrokerRig& rig, const std::string& method, const std::string& path,
                   const std::string& body = {}) {
  HttpAnswer answer;
  EXPECT_TRUE(rig.eventually([&] {
    answer = rig.http(method, path, body);
    return answer.status != 503 && answer.status != 0;
  })) << answer.body;
  return answer;
}

HttpAnswer join(BrokerRig& rig, const std::string& address) {
  return decided(rig, "PUT", "/v1/members", R"({"address": ")" + address + R"("})");
}

class MembersTest : public ::testing::Test {
 protected:
  MembersTest() {
    rig_.start();
    const auto level = ContainsRegex("\ngantry_state_feature_level[^\n]* " +
                                     std::to_string(state::kSupportedFeatureLevel) + "\n");
    EXPECT_TRUE(rig_.eventually([&] { return Matches(level)(rig_.http_get("/metrics")); }));
  }

  void expect_refused(int status, const std::string& reason, const std::string& method,
                      const std::string& path, const std::string& body = {}) {
    for (int i = 0; i < 3; ++i) {
      const HttpAnswer answer = decided(rig_, method, path, body);
      EXPECT_EQ(answer.status, status) << answer.body;
      EXPECT_THAT(answer.body, HasSubstr(reason));
    }
    EXPECT_EQ(log_.count(kRefused), 1) << log_.text();
    EXPECT_EQ(log_.count("warn  group: " + std::string(kRefused)), 1) << log_.text();
    EXPECT_EQ(log_.count(reason), 1) << log_.text();
  }
  void expect_join_refused(const std::string& reason, const Station& newcomer) {
    expect_refused(409, reason, "PUT", "/v1/members",
                   R"({"address": ")" + newcomer.hello.address + R"("})");
  }

  LogLines log_;
  BrokerRig rig_;
};

TEST_F(MembersTest, ANewcomerJoins) {
  Newcomer newcomer(rig_, 'b');
  newcomer.start();
  const HttpAnswer answer = join(rig_, newcomer.hello.address);
  EXPECT_EQ(answer.status, 200) << answer.body;
  EXPECT_THAT(answer.body, HasSubstr(member_id('b')));
  EXPECT_EQ(log_.count(kRefused), 0) << log_.text();
}

TEST_F(MembersTest, ToolsSeeAMemberAsASlaveOfTheMaster) {
  Newcomer newcomer(rig_, 'b');
  newcomer.start();
  ASSERT_EQ(join(rig_, newcomer.hello.address).status, 200);
  const auto status =
      protocol::HARuntimeInfo::from_json(rig_.call(RequestCode::kGetBrokerHaStatus).body);
  ASSERT_TRUE(status) << status.error().message;
  EXPECT_TRUE(status->master);
  ASSERT_EQ(status->connections.size(), 1U);
  const protocol::HAConnectionRuntimeInfo& slave = status->connections[0];
  EXPECT_EQ(slave.addr, newcomer.hello.address);
  EXPECT_FALSE(slave.in_sync);  // it takes nothing
  EXPECT_EQ(slave.diff, status->master_commit_log_max_offset);
}

TEST_F(MembersTest, ANewcomerWhoseClockIsAMinuteBehindIsRefused) {
  rig_.clock.set(std::chrono::seconds(65));
  Newcomer newcomer(rig_, 'b');
  newcomer.start();
  expect_join_refused("ms behind the leader's: synchronize the clocks", newcomer);
}

TEST_F(MembersTest, ANewcomerWhoseClockIsAMinuteAheadIsRefused) {
  rig_.clock.set(std::chrono::seconds(-65));
  Newcomer newcomer(rig_, 'b');
  newcomer.start();
  expect_join_refused("ms ahead of the leader's: synchronize the clocks", newcomer);
}

TEST_F(MembersTest, ANewcomerWhoseClockIsHalfAMinuteOffJoins) {
  rig_.clock.set(std::chrono::seconds(30));
  Newcomer newcomer(rig_, 'b');
  newcomer.start();
  const HttpAnswer answer = join(rig_, newcomer.hello.address);
  EXPECT_EQ(answer.status, 200) << answer.body;
  EXPECT_GE(log_.count("behind this one's: messages get the leader's time"), 1) << log_.text();
}

TEST_F(MembersTest, ANewcomerOfAnOlderVersionIsRefused) {
  Newcomer newcomer(rig_, 'b');
  newcomer.hello.feature_level = state::kServingLevel;
  newcomer.start();
  expect_join_refused("supports feature level 19, this broker set uses " +
                          std::to_string(state::kSupportedFeatureLevel),
                      newcomer);
}

TEST_F(MembersTest, ANewcomerWithItsOwnHistoryIsRefused) {
  Newcomer newcomer(rig_, 'b');
  newcomer.hello.formed = true;
  newcomer.hello.membership.put({member_id('b'), newcomer.hello.address, 1, true});
  newcomer.start();
  expect_join_refused("belongs to another broker set of 1 members", newcomer);
}

TEST_F(MembersTest, ANewcomerIsNotJoinedAtTheAddressOfAnother) {
  Newcomer member(rig_, 'b');
  member.start();
  ASSERT_EQ(join(rig_, member.hello.address).status, 200);
  Newcomer newcomer(rig_, 'c');
  newcomer.start();
  ASSERT_TRUE(member.board.wait([&] { return !member.peers.empty(); }));
  newcomer.dial({member.peers[0].hello.address});
  expect_refused(
      409, "advertises the address " + newcomer.hello.address + ", not " + member.hello.address,
      "PUT", "/v1/members",
      R"({"uuid": ")" + member_id('c') + R"(", "address": ")" + member.hello.address + R"("})");
}

TEST_F(MembersTest, WhoeverIsNoMemberCannotBeRemoved) {
  expect_refused(404, "does not belong to this broker set", "DELETE",
                 "/v1/members/" + member_id('0'));
}

TEST_F(MembersTest, WhoeverIsNoMemberCannotBePromoted) {
  expect_refused(404, "does not belong to this broker set", "POST",
                 "/v1/members/" + member_id('0') + "/promote");
}

TEST_F(MembersTest, TheLastVoterStays) {
  const std::string members = rig_.http_get("/v1/members");
  const std::string key = R"("self": ")";
  const std::size_t self = members.find(key);
  ASSERT_NE(self, std::string::npos) << members;
  expect_refused(409, "the last voter of a broker set cannot be removed", "DELETE",
                 "/v1/members/" + members.substr(self + key.size(), 32));
}

TEST_F(MembersTest, EveryRefusedRequestHasItsLine) {
  for (const char digit : {'0', '1', '2'}) {
    EXPECT_EQ(decided(rig_, "DELETE", "/v1/members/" + member_id(digit)).status, 404);
  }
  EXPECT_EQ(decided(rig_, "POST", "/v1/members/" + member_id('0') + "/promote").status, 404);
  EXPECT_EQ(log_.count(kRefused), 4) << log_.text();
}

TEST_F(MembersTest, WhatWasGrantedInBetweenIsRefusedAloud) {
  Newcomer newcomer(rig_, 'b');
  newcomer.start();
  const std::string path = "/v1/members/" + member_id('b');
  ASSERT_EQ(decided(rig_, "DELETE", path).status, 404);
  ASSERT_EQ(join(rig_, newcomer.hello.address).status, 200);
  ASSERT_EQ(decided(rig_, "DELETE", path).status, 200);
  ASSERT_EQ(decided(rig_, "DELETE", path).status, 404);
  EXPECT_EQ(log_.count(kRefused), 2) << log_.text();
}

// Two brokers, of which the first leads.
class TwoMembers : public ::testing::Test {
 protected:
  TwoMembers() {
    first_.start();
    first_.create_topic("T");
    // A broker that is alone listens when somebody is to join it, whoever that is.
    first_.http("PUT", "/v1/members", R"({"uuid": ")" + member_id('e') + R"("})");
    second_.config.raft_initial_members = {members()["members"][0]["address"].get<std::string>()};
    second_.start();
    std::string address;
    EXPECT_TRUE(first_.eventually([&] {
      const Json candidates = members()["candidates"];
      if (candidates.empty()) return false;
      address = candidates[0]["address"];
      second_id_ = candidates[0]["uuid"];
      return true;
    }));
    EXPECT_EQ(join(first_, address).status, 200);
    const HttpAnswer promoted = decided(first_, "POST", "/v1/members/" + second_id_ + "/promote");
    EXPECT_EQ(promoted.status, 200) << promoted.body;
  }

  using Json = nlohmann::json;
  Json members() { return Json::parse(first_.http("GET", "/v1/members").body); }

  BrokerRig first_, second_;
  raft::MemberId second_id_;
};

TEST_F(TwoMembers, ALeaderThatIsDemotedHandsOverAndFollows) {
  const std::string first_id = members()["self"];
  const auto demote = [&](const std::string& uuid) {
    return decided(second_, "POST", "/v1/members/" + uuid + "/demote");
  };
  ASSERT_EQ(decided(first_, "POST", "/v1/members/" + first_id + "/demote").status, 307);
  ASSERT_EQ(demote(first_id).status, 200);
  EXPECT_EQ(demote(first_id).status, 200) << "every request may be repeated";
  EXPECT_THAT(demote(second_id_).body, HasSubstr("the last voter"));
  EXPECT_EQ(demote(member_id('0')).status, 404);
  first_.stop();
  second_.send("T", "the only voter needs nobody else");
  first_.start();
  EXPECT_TRUE(first_.eventually([&] { return BrokerRig::bodies(first_.pull("T")).size() == 1; }));
}

TEST_F(TwoMembers, AMemberInMaintenanceCountsWhileItSaysThatItWaits) {
  const std::string demote = "/v1/members/" + members()["self"].get<std::string>() + "/demote";
  ASSERT_EQ(second_.http("PUT", "/v1/maintenance").status, 200);
  ASSERT_TRUE(
      first_.eventually([&] { return members()["members"].dump().contains("\"passive\":true"); }));
  EXPECT_THAT(first_.http("POST", demote).body, HasSubstr("only 0 are reachable"));
  EXPECT_EQ(first_.http("POST", "/v1/members/" + member_id('0') + "/wait").status, 404);
  EXPECT_TRUE(first_.eventually([&] {
    EXPECT_EQ(first_.http("POST", "/v1/members/" + second_id_ + "/wait").status, 200);
    return first_.http("POST", demote).body.contains("must transfer leadership");
  }));
}

TEST_F(TwoMembers, APullThatWaitsIsAnsweredWhenTheLeaderHandsOver) {
  constexpr std::chrono::seconds kHeldFor{20};
  auto consumer = net::BlockingClient::connect(
      "127.0.0.1:" + std::to_string(first_.remoting_port()), 2 * kHeldFor);
  ASSERT_TRUE(consumer) << consumer.error().message;
  const Fields waits{
      {"sysFlag", "6"},  // may wait; carries its subscription
      {"suspendTimeoutMillis", std::to_string(kHeldFor / std::chrono::milliseconds(1))}};
  Command pull =
      BrokerRig::request_of(RequestCode::kPullMessage, BrokerRig::pull_fields("T", waits));
  auto answer = std::async(std::launch::async,
                           [&] { return (*consumer)->call(std::move(pull), 2 * kHeldFor); });
  const auto held = ContainsRegex("processor=\"pull_held\"[^\n]* 1\n");
  ASSERT_TRUE(first_.eventually([&] { return Matches(held)(first_.http_get("/metrics")); }));
  const HttpAnswer moved = first_.http("POST", "/v1/raft/transfer?target=" + second_id_);
  ASSERT_EQ(moved.status, 200) << moved.body;
  ASSERT_EQ(answer.wait_for(kHeldFor / 2), std::future_status::ready)
      << "the consumer would wait its whole time at a member that does not lead";
  const Result<Command> pulled = answer.get();
  ASSERT_TRUE(pulled) << pulled.error().message;
  EXPECT_EQ(pulled->code, protocol::to_int(protocol::ResponseCode::kPullNotFound))
      << pulled->remark.value_or("");
}

}  // namespace
}  // namespace gantry::broker::test
