// SPDX-License-Identifier: Apache-2.0
#include "operator/broker_sets/cluster_report.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "tests/unit/operator/fake_leader.h"

namespace gantry::ops {
namespace {

using ::testing::HasSubstr;

SetReport set_of(int voters, int following) {
  SetReport report{.set = {.name = "broker-0", .leader = "b:1"}, .version = "1"};
  report.members.emplace();
  for (int i = 0; i < voters; ++i) {
    report.members->members.push_back({.address = "b-" + std::to_string(i) + ":1",
                                       .voter = true,
                                       .connected = i < following,
                                       .follows = i < following});
  }
  return report;
}

Condition find(const std::vector<Condition>& conditions, const std::string& type) {
  for (const Condition& condition : conditions) {
    if (condition.type == type) return condition;
  }
  ADD_FAILURE() << type;
  return {};
}

TEST(ClusterReport, AllIsWell) {
  const std::vector<SetReport> sets{set_of(3, 3)};
  const auto conditions = conditions_of(sets);
  EXPECT_EQ(find(conditions, "Ready").status, Truth::kYes);
  for (const char* type : {"Degraded", "QuorumAtRisk", "Progressing"}) {
    EXPECT_EQ(find(conditions, type).status, Truth::kNo) << type;
  }
  const auto summary = summary_of(sets);
  EXPECT_EQ(summary["ready"], "1/1");
  EXPECT_EQ(summary["members"], "3/3");
}

TEST(ClusterReport, SaysWhoIsAwayAndThatNobodyElseMayGo) {
  const auto conditions = conditions_of({set_of(3, 2)});
  EXPECT_EQ(find(conditions, "Ready").status, Truth::kYes);
  EXPECT_EQ(find(conditions, "Degraded").status, Truth::kYes);
  EXPECT_THAT(find(conditions, "Degraded").message, HasSubstr("b-2:1 of broker-0 is unreachable"));
  EXPECT_EQ(find(conditions, "QuorumAtRisk").status, Truth::kYes);
  EXPECT_EQ(find(conditions_of({set_of(5, 4)}), "QuorumAtRisk").status, Truth::kNo);
  EXPECT_EQ(find(conditions_of({set_of(1, 1)}), "QuorumAtRisk").status, Truth::kNo)
      << "nobody has promised that";
}

TEST(ClusterReport, ClaimsNothingAboutTheMembersOfASetWithoutALeader) {
  const auto conditions = conditions_of({{.set = {.name = "b", .problem = "b has no leader"}}});
  EXPECT_EQ(find(conditions, "Degraded").reason, "NoLeader");
  EXPECT_EQ(find(conditions, "Progressing").status, Truth::kUnknown);
}

TEST(ClusterReport, ASetWithoutALeader) {
  const std::vector<SetReport> sets{set_of(3, 3),
                                    {.set = {.name = "broker-1", .problem = "broker-1 has none"}}};
  const Condition ready = find(conditions_of(sets), "Ready");
  EXPECT_EQ(ready.status, Truth::kNo);
  EXPECT_EQ(ready.message, "broker-1 has none [GTY-401]");
  EXPECT_EQ(summary_of(sets)["ready"], "1/2");
}

TEST(ClusterReport, ALeaderThatRejectsMessagesIsNotReady) {
  std::vector<SetReport> sets{set_of(3, 3), set_of(1, 1)};
  sets[1].refuses_because = "its disk is full";
  const Condition ready = find(conditions_of(sets), "Ready");
  EXPECT_EQ(ready.status, Truth::kNo);
  EXPECT_THAT(ready.message, HasSubstr("rejects messages, because its disk is full"));
}

TEST(ClusterReport, OneOpenSetMeansAnonymousAccess) {
  std::vector<SetReport> sets{set_of(3, 3), set_of(3, 3)};
  const auto status = [&] { return find(conditions_of(sets), "AnonymousAccess").status; };
  sets[0].serves_anonymous = false;
  EXPECT_EQ(status(), Truth::kUnknown);
  sets[1].serves_anonymous = false;
  EXPECT_EQ(status(), Truth::kNo);
  sets[1].serves_anonymous = true;
  EXPECT_EQ(status(), Truth::kYes);
}

TEST(ClusterReport, AMemberThatDoesNotRespondIsNotTakenForSecure) {
  test::FakeLeader leader;
  leader.on(protocol::RequestCode::kGetBrokerRuntimeInfo,
            gantry::test::with_body(R"({"table":{}})"));
  const auto serves = [&](const char* settings, std::vector<std::string> members) {
    leader.on(protocol::RequestCode::kGetBrokerConfig, gantry::test::with_body(settings));
    client::Connections connections{{}};
    return ask({.name = "broker-0", .leader = leader.address(), .members = std::move(members)},
               connections)
        .serves_anonymous;
  };
  EXPECT_EQ(serves("authenticationEnabled=true\n", {leader.address()}), false);
  EXPECT_EQ(serves("authenticationEnabled=true\n", {leader.address(), "127.0.0.1:1"}),
            std::nullopt);
  EXPECT_EQ(serves("authenticationEnabled=true\nanonymousAllowed=true\n",
                   {"127.0.0.1:1", leader.address()}),
            true);
}

TEST(ClusterReport, AFormerLeaderBehindTheLeadersAddressIsNotReported) {
  gantry::test::ScriptedServer service;
  service.on(protocol::RequestCode::kGetBrokerRuntimeInfo, [&](const protocol::Command&) {
    return gantry::test::with_body(service.connections() == 1
                                       ? R"({"table":{"gantryLeading":"false","putTps":"0 0 0"}})"
                                       : R"({"table":{"gantryLeading":"true","putTps":"7 7 7"}})");
  });
  client::Connections connections{{}};
  EXPECT_EQ(ask({.name = "broker-0", .leader = service.address()}, connections).in_per_second, 7);
}

TEST(ClusterReport, LagIsThatOfAllSetsOrNotKnown) {
  std::vector<SetReport> sets{set_of(3, 3), set_of(3, 3)};
  sets[0].lag = 7;
  EXPECT_FALSE(summary_of(sets).contains("consumerLag"));
  sets[1].lag = 5;
  EXPECT_EQ(summary_of(sets)["consumerLag"], 12);
}

}  // namespace
}  // namespace gantry::ops
