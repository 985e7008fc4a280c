// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "operator/broker_sets/leader_spread.h"
#include "operator/placement/member_placement.h"
#include "tests/support/fake_kube_api.h"
#include "tests/support/fake_kube_events.h"
#include "tests/support/fake_kube_objects.h"

namespace gantry::ops {
namespace {

using Json = nlohmann::json;
using ::testing::HasSubstr;

class PlacementTest : public ::testing::Test {
 protected:
  // The first node has the leader.
  void add_set(const std::vector<std::string>& nodes) {
    SetReport& report = sets.emplace_back(
        SetReport{.set = {.name = "b" + std::to_string(sets.size()), .leader = "l:1"}});
    report.members.emplace();
    for (std::size_t i = 0; i < nodes.size(); ++i) {
      const std::string pod = report.set.name + "-" + std::to_string(i);
      report.members->members.push_back({.uuid = pod,
                                         .address = pod + ".svc:1",
                                         .voter = true,
                                         .leader = i == 0,
                                         .connected = true,
                                         .follows = true});
      map.brokers[pod] = {.node = nodes[i]};
    }
  }
  Condition risk() {
    for (SetReport& report : sets) report.colocation = find_colocation(*report.members, map);
    const auto all = conditions_of(sets);
    return *std::ranges::find(all, "QuorumAtRisk", &Condition::type);
  }

  std::vector<SetReport> sets;
  PodMap map{.node_count = 3};
};

TEST_F(PlacementTest, AMajorityOnOneOfThreeNodesIsARisk) {
  add_set({"a", "b", "a"});
  EXPECT_EQ(risk().reason, "MajorityColocated");
  EXPECT_THAT(risk().message, HasSubstr("if node a fails, which has 2 of its 3 voters"));
  map.node_count = 2;
  EXPECT_EQ(risk().status, Truth::kNo);
}

TEST_F(PlacementTest, SoIsAMajorityInOneOfThreeZones) {
  add_set({"a", "b", "c"});
  map.nodes = {{"a", "x"}, {"b", "x"}, {"c", "y"}};
  EXPECT_EQ(risk().status, Truth::kNo);
  map.nodes.push_back({"d", "z"});
  EXPECT_THAT(risk().message, HasSubstr("if zone x fails"));
  EXPECT_EQ(placement_json(*sets[0].members, map)[0],
            (Json{{"pod", "b0-0"}, {"node", "a"}, {"zone", "x"}, {"leader", true}}));
}

TEST_F(PlacementTest, ASetWithoutALeaderIsNotReportedAsSafe) {
  const auto all = conditions_of({{.set = {.name = "b", .problem = "b has no leader"}}});
  EXPECT_EQ(std::ranges::find(all, "QuorumAtRisk", &Condition::type)->status, Truth::kYes);
}

TEST_F(PlacementTest, LeadersMoveOnlyIfThatEvensThemOut) {
  add_set({"a", "b", "c"});
  add_set({"b", "a", "c"});
  EXPECT_FALSE(plan_leader_move(sets, map));
  add_set({"a", "b", "c"});
  EXPECT_EQ(plan_leader_move(sets, map)->target, "b0-2");
  map.nodes = {{.name = "c", .usable = false}};
  EXPECT_FALSE(plan_leader_move(sets, map)) << "the node is being drained";
}

TEST_F(PlacementTest, LeadersStayUntilEverySetHasBeenCalmForAWhile) {
  add_set({"a", "b", "c"});
  add_set({"a", "b", "c"});
  LeaderSpread spread;
  EXPECT_FALSE(spread.observe(sets, map));
  EXPECT_FALSE(spread.observe(sets, map));
  map.brokers["b1-2"].serving = false;
  EXPECT_FALSE(spread.observe(sets, map));
  map.brokers["b1-2"].serving = true;
  for (int i = 1; i < LeaderSpread::kObservations; ++i) EXPECT_FALSE(spread.observe(sets, map));
  EXPECT_TRUE(spread.observe(sets, map));
  EXPECT_FALSE(spread.observe(sets, map));
}

TEST(PodMapReader, CountsTheNodesInUseIfItMayNotListThem) {
  kube::test::FakeObjects objects;
  kube::test::FakeApi api;
  api.answer([&](const httplib::Request& request, httplib::Response& response) {
    if (!request.path.ends_with("/nodes")) return objects.serve(request, response);
    response.status = 403;
  });
  const Json labels{{"app.kubernetes.io/component", "broker"},
                    {"app.kubernetes.io/instance", "mq"}};
  objects.put("pods",
              {{"metadata", {{"name", "b-0"}, {"labels", labels}}}, {"spec", {{"nodeName", "a"}}}});
  objects.put("pods", {{"metadata", {{"name", "app"}}}, {"spec", {{"nodeName", "b"}}}});
  kube::ApiClient client(api.account(), {});
  PodMapReader reader(client, "shop", "mq");
  const PodMap map = reader.read(0, {});
  EXPECT_EQ(map.node_count, 2U);
  EXPECT_EQ(map.brokers.size(), 1U);
  EXPECT_EQ(map.pod_at("b-0.svc:1")->node, "a");
  EXPECT_EQ(reader.read(3, {}).node_count, 3U) << "a lost node still counts";
}

}  // namespace
}  // namespace gantry::ops
