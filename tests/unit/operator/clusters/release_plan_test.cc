// SPDX-License-Identifier: Apache-2.0
#include "operator/clusters/release_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

namespace gantry::ops {
namespace {

using Json = nlohmann::json;
using ::testing::HasSubstr;
using enum SecurityStep;

class ReleasePlanTest : public ::testing::Test {
 protected:
  Result<ReleasePlan> plan(const char* spec) {
    const CustomResource resource{.name = "mq", .spec = Json::parse(spec)};
    return plan_release({resource, installed ? &*installed : nullptr, defaults, chart_version,
                         settled, false, settled_replicas, rollout, retained_sets});
  }
  std::string refusal(const char* spec) {
    const auto planned = plan(spec);
    return planned ? "" : planned.error().message;
  }
  void install(const Json& values, SecurityStep step) {
    Json config = Json::object();
    if (step != kOff) {
      config = {{"innerClientAuthenticationCredentials", "/etc/gantry-access/members"},
                {"anonymousAllowed", step == kOffered},
                {"tlsServerMode", step == kTlsRequired ? "enforcing" : "permissive"}};
    }
    installed = Release{
        .values = values,
        .chart = Json::parse(
            R"({"metadata": {"version": "1"}, "values": {"clusterDomain": "cluster.local", "broker": {"sets": 1}}})"),
        .objects = {{{.kind = "ConfigMap"},
                     "c",
                     "broker",
                     Json{{"data", {{"broker.yaml", config.dump()}}}}.dump()}}};
  }

  std::optional<Release> installed;
  Json defaults = Json::parse(R"({"image": {"tag": "v1"}, "broker": {"requireSpread": ["node"]}})");
  std::string chart_version = "1";
  std::optional<SecurityStep> settled;
  std::optional<std::int64_t> settled_replicas;
  Rollout rollout;
  std::int64_t retained_sets = 0;
};

TEST_F(ReleasePlanTest, ANewOperatorChangesNothing) {
  const Json values = plan(R"({"deletionPolicy": "Delete"})")->values;
  EXPECT_EQ(
      values,
      Json::parse(
          R"({"managedBy": "mq", "image": {"tag": "v1"}, "broker": {"requireSpread": ["node"]}})"));
  install(values, kEnforced);
  defaults = Json::parse(R"({"image": {"tag": "v2"}})");
  chart_version = "2";
  EXPECT_FALSE(plan("{}")->changes);
  EXPECT_FALSE(plan(R"({"image": {"tag": ""}})")->changes);
  EXPECT_TRUE(plan(R"({"broker": {"sets": 2}})")->keeps_chart);
  EXPECT_FALSE(plan(R"({"image": {"tag": "v2"}})")->keeps_chart);
}

TEST_F(ReleasePlanTest, SecurityTakesOneStepPerRollout) {
  const char* spec = R"({"security": {"enabled": true, "tls": {"required": true}}})";
  install(plan("{}")->values, kOff);
  for (const auto& [step, security] : std::vector<std::pair<SecurityStep, const char*>>{
           {kOffered, R"({"enabled": true, "enforce": false, "tls": {"required": false}})"},
           {kEnforced, R"({"enabled": true, "enforce": true, "tls": {"required": false}})"},
           {kTlsRequired, R"({"enabled": true, "enforce": true, "tls": {"required": true}})"}}) {
    EXPECT_FALSE(plan(spec)->changes) << "the last rollout has not finished";
    settled = installed_step(*installed);
    EXPECT_EQ(plan(spec)->values["security"], Json::parse(security));
    install(plan(spec)->values, step);
  }
  EXPECT_FALSE(plan(spec)->changes);
  EXPECT_EQ(plan(spec)->security, "");
}

TEST_F(ReleasePlanTest, AnUnfinishedSecurityStepCanOnlyBeUndone) {
  EXPECT_EQ(next_step(kOffered, kOff, kOff), kOff);
  EXPECT_EQ(next_step(kOffered, kEnforced, kOff), kOffered);
  EXPECT_EQ(next_step(kOffered, kOff, kEnforced), kOffered);
  EXPECT_EQ(next_step(kTlsRequired, kOff, kTlsRequired), kEnforced);
}

TEST_F(ReleasePlanTest, AutoKeepsTheInstalledStep) {
  for (const SecurityStep step : {kOff, kOffered, kEnforced})
    EXPECT_EQ(*wanted_step(Json::object(), step), step);
}

TEST_F(ReleasePlanTest, RefusalsNameTheField) {
  install(plan("{}")->values, kOff);
  EXPECT_THAT(
      refusal(R"({"clusterDomain": "x"})"),
      HasSubstr(
          R"(spec.clusterDomain cannot change in an installed cluster: set it back to "cluster.local")"));
  EXPECT_EQ(refusal(R"({"clusterDomain": "cluster.local"})"), "");
  EXPECT_THAT(refusal(R"({"restore": {"s3": {"url": "s3://b"}}})"), HasSubstr("spec.restore"));
  EXPECT_THAT(refusal(R"({"security": {"tls": {"required": true}}})"),
              HasSubstr("spec.security.tls.required"));
  EXPECT_THAT(refusal(R"({"sidecar": {"freeLostVolumes": true}})"), HasSubstr("allowLostVolumes"));
}

TEST_F(ReleasePlanTest, AdoptionNeedsEveryValueThatDiffersFromTheDefault) {
  install(
      Json::parse(
          R"({"image": {"tag": "old"}, "broker": {"sets": 1, "replicas": 5}, "podSecurityContext": {}})"),
      kOffered);
  EXPECT_THAT(refusal("{}"), HasSubstr("lacks: spec.broker.replicas. Copy"));
  const auto adopted = plan(R"({"adoptRelease": "mq", "broker": {"replicas": 5}})");
  EXPECT_EQ(adopted->values["image"]["tag"], "v1");
  EXPECT_EQ(adopted->values["security"]["enforce"], false);
  EXPECT_FALSE(adopted->keeps_chart);
}

TEST_F(ReleasePlanTest, MembersJoinAfterAllOtherChanges) {
  install(plan(R"({"broker": {"replicas": 1, "memberSecret": {"enabled": false}}})")->values, kOff);
  settled_replicas = rollout.ready_members = 1;
  const char* const spec = R"({"broker": {"replicas": 3}})";
  EXPECT_EQ(plan(spec)->values["broker"]["replicas"], 1);
  install(plan(spec)->values, kOff);
  rollout.are_brokers_current = false;
  EXPECT_FALSE(plan(spec)->changes);
  EXPECT_EQ(plan(spec)->postponed, "spec.broker.replicas");
  rollout.are_brokers_current = true;
  EXPECT_EQ(plan(spec)->values["broker"]["replicas"], 3);
}

TEST_F(ReleasePlanTest, MembersLeaveOnlyASetWithAQuorum) {
  install(plan(R"({"broker": {"replicas": 3}})")->values, kOff);
  const char* const spec = R"({"broker": {"replicas": 1}})";
  EXPECT_TRUE(plan(spec)->changes) << "it has never run";
  settled_replicas = 3;
  rollout.ready_members = 1;
  EXPECT_FALSE(plan(spec)->changes);
  rollout.ready_members = 2;
  EXPECT_EQ(plan(spec)->values["broker"]["replicas"], 1);
}

TEST_F(ReleasePlanTest, MembersThatWereRemovedByHandAreNotAwaited) {
  install(plan(R"({"broker": {"replicas": 3}, "sidecar": {"manageMembers": false}})")->values,
          kOff);
  const char* const spec = R"({"broker": {"replicas": 1}, "sidecar": {"manageMembers": false}})";
  settled_replicas = 3;
  rollout.ready_members = 0;
  EXPECT_FALSE(plan(spec)->changes);
  rollout.ready_members = 1;
  EXPECT_EQ(plan(spec)->values["broker"]["replicas"], 1);
}

TEST_F(ReleasePlanTest, ADeletedClusterFirstReturnsAsItWas) {
  install(plan(R"({"broker": {"replicas": 3}})")->values, kOff);
  retained_sets = 2;
  EXPECT_THAT(refusal(R"({"restore": {"tier": true}})"), HasSubstr("without volumes"));
  defaults["image"]["tag"] = "v2";
  chart_version = "2";
  auto next = plan(R"({"broker": {"replicas": 1}})");
  EXPECT_EQ(next->values["image"]["tag"], "v1");
  EXPECT_EQ(next->values["broker"]["sets"], 2);
  EXPECT_EQ(next->values["broker"]["replicas"], 3);
  EXPECT_TRUE(next->keeps_chart);
  settled_replicas = 5;
  EXPECT_EQ(plan("{}")->values["broker"]["replicas"], 5) << "two members had not left yet";
}

}  // namespace
}  // namespace gantry::ops
