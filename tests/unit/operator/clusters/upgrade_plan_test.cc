// SPDX-License-Identifier: Apache-2.0
#include "operator/clusters/upgrade_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "json/fields.h"
#include "operator/clusters/release_plan.h"

namespace gantry::ops {
namespace {

using Json = nlohmann::json;
using ::testing::HasSubstr;

// Plays Helm and the chart: a set that is not held gets the tag of the values.
class UpgradePlanTest : public ::testing::Test {
 protected:
  static constexpr std::int64_t kHour = 3600;

  UpgradePlanTest() {
    install({{"managedBy", "mq"}, {"image", {{"tag", "1"}}}, {"broker", {{"replicas", 1}}}});
    report(18, 19);
  }
  void install(const Json& values) {
    Release next{.values = values, .chart = {{"values", {{"managedUpgrade", Json::object()}}}}};
    for (int set = 0; set < sets; ++set) {
      const std::string name = "s" + std::to_string(set);
      const std::string held =
          text_at(values, ("/managedUpgrade/heldSets/" + name + "/statefulSet").c_str());
      next.objects.push_back({{.kind = "ConfigMap"}, name, "broker", "{}"});
      next.objects.push_back({{.kind = "StatefulSet"},
                              name,
                              "broker",
                              held.empty() ? text_at(values, "/image/tag") : held});
    }
    installed = std::move(next);
  }
  void report(int level, int supported) {
    seen.broker_sets = {{{"featureLevel", level}, {"supportedFeatureLevel", supported}}};
  }
  Result<ReleasePlan> plan() {
    const CustomResource resource{.name = "mq", .spec = spec};
    return plan_release({.resource = resource,
                         .installed = &installed,
                         .settled = SecurityStep::kOff,
                         .settled_replicas = settled_replicas,
                         .rollout = rollout,
                         .upgrade = seen});
  }
  // Lets the time pass, and takes the step that is due. Returns the tag of each set.
  std::string pass(std::int64_t seconds = 0) {
    seen.now_ms += seconds * 1000;
    const auto next = plan();
    if (!next) return next.error().message;
    if (next->changes) install(next->values);
    seen.status = next->upgrade.status;
    condition = with_upgrade({"Reconciled", Truth::kYes, "AsSpecified", "done"}, next->upgrade);
    std::string tags;
    for (const ManifestObject& object : installed.objects) {
      if (object.kind.kind == "StatefulSet") tags += object.yaml;
    }
    return tags;
  }
  std::string set_tag(const char* tag) {
    spec["image"]["tag"] = tag;
    return pass();
  }
  void upgrade_all() {
    spec["upgrade"]["waveSeconds"] = 0;
    set_tag("2");
    for (int wave = 0; wave < 3; ++wave) pass();
    ASSERT_EQ(pass(), "222222");
  }
  void break_workload(const char* name, const char* problem = "it keeps crashing") {
    rollout = {.state = Rollout::State::kWaiting, .unready = {{name, "0 available", problem}}};
  }
  Json state() const { return value_at(installed.values, "/managedUpgrade"); }

  int sets = 6;
  Json spec = {{"broker", {{"replicas", 1}}}};
  Release installed;
  Rollout rollout;
  std::optional<std::int64_t> settled_replicas = 1;
  UpgradeObservation seen{.now_ms = 1'800'000'000'000};
  Condition condition;
};

TEST_F(UpgradePlanTest, OneSetGoesFirstAndTheOthersInWaves) {
  EXPECT_EQ(set_tag("2"), "211111");
  break_workload("s0", "");
  EXPECT_EQ(pass(kHour), "211111");
  EXPECT_EQ(condition.reason, "RollingOut");
  EXPECT_THAT(condition.message, HasSubstr("the upgrade to 2 waits for s0"));
  rollout = {};
  EXPECT_EQ(pass(), "211111");
  EXPECT_EQ(condition.status, Truth::kNo);
  EXPECT_EQ(pass(59), "211111");
  EXPECT_EQ(pass(1), "221111");
  EXPECT_EQ(pass(kHour), "221111") << "each wave is observed";
  EXPECT_EQ(pass(60), "222211");
  pass();
  EXPECT_EQ(pass(60), "222222");
  EXPECT_EQ(state(), (Json{{"from", "1"}, {"featureLevel", 18}}));
}

TEST_F(UpgradePlanTest, AnUnhealthyUpgradedWorkloadHaltsIt) {
  set_tag("2");
  for (const char* name : {"s0", "namesrv"}) {
    break_workload(name);
    EXPECT_EQ(pass(48 * kHour), "211111");
    EXPECT_EQ(condition.reason, "UpgradeHalted");
    EXPECT_THAT(condition.message, HasSubstr(std::string(name) + " is healthy: it keeps crashing"));
    EXPECT_THAT(condition.message, HasSubstr("set spec.image.tag to 1"));
  }
  rollout = {};
  pass();
  break_workload("s0", "");
  pass(59);
  EXPECT_EQ(condition.reason, "UpgradeHalted") << "it has been healthy";
  break_workload("s5");  // which is not upgraded
  EXPECT_EQ(pass(1), "211111") << "the wait begins again";
  EXPECT_EQ(pass(60), "221111");
}

TEST_F(UpgradePlanTest, ItIsFinalizedADayAfterTheLastSetIfAllAreHealthy) {
  upgrade_all();
  EXPECT_EQ(condition.status, Truth::kYes);
  EXPECT_THAT(condition.message, HasSubstr("the upgrade from 1 can be undone until"));
  pass(24 * kHour - 1);
  EXPECT_TRUE(state().contains("from"));
  break_workload("s3");
  pass(1);
  EXPECT_EQ(condition.reason, "UpgradeHalted");
  EXPECT_TRUE(state().contains("from"));
  rollout = {};
  pass();
  EXPECT_EQ(state(), (Json{{"finalized", {{"1", 18}}}}));
  EXPECT_TRUE(seen.status.is_null());
}

TEST_F(UpgradePlanTest, TheUserFinalizesOnlyTheNamedTagAndOnlyAfterTheLastSet) {
  spec["upgrade"]["finalize"] = "1";
  upgrade_all();
  EXPECT_TRUE(state().contains("from"));
  EXPECT_THAT(condition.message, HasSubstr("spec.upgrade.finalize names 1, not 2"));
  spec["upgrade"]["finalize"] = "3";
  set_tag("3");
  pass();
  pass();
  EXPECT_EQ(pass(), "333333");
  break_workload("s5", "");
  pass();
  EXPECT_EQ(state()["from"], "1");
  rollout = {};
  pass();
  EXPECT_EQ(state(), (Json{{"finalized", {{"1", 18}}}}));
}

TEST_F(UpgradePlanTest, ARollbackBeginsWithTheUnhealthySetsAndFinalizesNothing) {
  upgrade_all();
  spec["upgrade"] = {{"waveSeconds", kHour}, {"finalize", "1"}};
  break_workload("s3");
  EXPECT_EQ(set_tag("1"), "122122");
  rollout.unready.push_back({"s5", "0 available", ""});
  EXPECT_EQ(pass(), "122121");
  EXPECT_EQ(state()["featureLevel"], 18);
  rollout = {};
  EXPECT_EQ(pass(), "111111");
  pass();
  EXPECT_TRUE(state().is_null());
  EXPECT_EQ(condition.message, "done");
}

TEST_F(UpgradePlanTest, ARollbackAfterFinalizationIsRefused) {
  spec["upgrade"]["finalize"] = "2";
  upgrade_all();
  const Json before = installed.values;
  const std::string refusal = set_tag("1");  // the brokers have not raised their level yet
  EXPECT_THAT(refusal, HasSubstr("cannot return to 1, because the upgrade from it is finalized"));
  EXPECT_THAT(refusal, HasSubstr("feature level 19, and that version ran at 18"));
  EXPECT_THAT(refusal, HasSubstr("Set it back to 2, or restore a backup"));
  seen.broker_sets = nullptr;
  EXPECT_THAT(pass(), HasSubstr("may have a feature level"));
  EXPECT_EQ(installed.values, before);
  report(18, 18);
  EXPECT_EQ(pass(), "122222") << "both versions have the same level";
}

TEST_F(UpgradePlanTest, ARollbackAfterTheCommandLineHasFinalizedIsRefused) {
  upgrade_all();
  report(19, 19);
  pass();
  EXPECT_TRUE(seen.status.is_null()) << "the status promises a way back";
  EXPECT_THAT(set_tag("1"), HasSubstr("is finalized"));
}

TEST_F(UpgradePlanTest, SecurityStepsAndNewMembersWaitForTheLastWave) {
  spec = {{"broker", {{"replicas", 3}}}, {"security", {{"enabled", true}}}};
  set_tag("2");
  pass();
  pass();
  EXPECT_EQ(installed.replicas(), 1);
  EXPECT_EQ(installed.values["security"]["enabled"], false);
}

TEST_F(UpgradePlanTest, CorrectingTheTagOfAClusterThatNeverRanIsNoUpgrade) {
  settled_replicas.reset();
  EXPECT_EQ(set_tag("2"), "222222");
  EXPECT_TRUE(state().is_null());
}

}  // namespace
}  // namespace gantry::ops
