// SPDX-License-Identifier: Apache-2.0
#include "sidecar/leader_label/leader_label_reconciler.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "fake_pods.h"

namespace gantry::sidecar {
namespace {

using test::kLabel;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class LeaderLabelReconcilerTest : public ::testing::Test {
 protected:
  LeaderLabelReconciler reconciler(std::string uid = {}) {
    return {
        kube::Pods(client, "shop"), {.name = "b-0", .uid = std::move(uid)}, LeaderLabel(kLabel)};
  }
  kube::test::FakeApi api;
  test::FakePods pods{api};
  kube::ApiClient client{api.account(), {.retry = {.attempts_max = 1}}};
};

TEST_F(LeaderLabelReconcilerTest, SetsAndRemovesTheLabelAndChangesNothingElse) {
  pods.put("b-0", "u1", {{"app", "shop"}});
  LeaderLabelReconciler made = reconciler();
  Step step = made.step(true, 0, false);
  EXPECT_EQ(step.result, StepResult::kInStep);
  EXPECT_EQ(step.changed, true);
  EXPECT_EQ(pods.label("b-0"), "true");
  step = made.step(false, 0, false);
  EXPECT_EQ(step.result, StepResult::kInStep);
  EXPECT_EQ(step.changed, false);
  EXPECT_EQ(pods.label("b-0"), std::nullopt);
  EXPECT_EQ(pods.label("b-0", "app"), "shop");
  EXPECT_THAT(pods.requests(), ElementsAre("GET b-0", "PATCH b-0", "PATCH b-0"));
}

TEST_F(LeaderLabelReconcilerTest, WhatIsInStepCostsNothing) {
  pods.put("b-0", "u1", {{kLabel, "true"}});
  LeaderLabelReconciler made = reconciler();
  for (int i = 0; i < 3; ++i) {
    const Step step = made.step(true, 0, false);
    EXPECT_EQ(step.result, StepResult::kInStep);
    EXPECT_EQ(step.changed, std::nullopt);
  }
  EXPECT_THAT(pods.requests(), ElementsAre("GET b-0"));
}

TEST_F(LeaderLabelReconcilerTest, ANewTermRestoresALabelThatAnotherSidecarHasRemoved) {
  pods.put("b-0", "u1");
  LeaderLabelReconciler made = reconciler();
  made.step(true, 3, false);
  pods.put("b-0", "u1");
  EXPECT_EQ(made.step(true, 5, false).changed, true);
  EXPECT_EQ(LeaderLabel(kLabel).term_of(made.pod().value()), 5);
  EXPECT_EQ(pods.label("b-0"), "true");
}

TEST_F(LeaderLabelReconcilerTest, AnotherValueIsNotTheLabel) {
  pods.put("b-0", "u1", {{kLabel, "false"}});
  LeaderLabelReconciler made = reconciler();
  EXPECT_EQ(made.step(true, 0, false).changed, true);
  EXPECT_EQ(pods.label("b-0"), "true");
  pods.put("b-0", "u1", {{kLabel, "maybe"}});
  EXPECT_EQ(made.step(false, 0, true).changed, false);
  EXPECT_EQ(pods.label("b-0"), std::nullopt);
}

TEST_F(LeaderLabelReconcilerTest, NothingIsChangedWhileTheBrokerIsNotKnown) {
  pods.put("b-0", "u1", {{kLabel, "true"}});
  LeaderLabelReconciler made = reconciler();
  const Step step = made.step(std::nullopt, 0, false);
  EXPECT_EQ(step.result, StepResult::kUnknown);
  EXPECT_EQ(pods.label("b-0"), "true");
  EXPECT_EQ(made.uid(), "u1");
}

TEST_F(LeaderLabelReconcilerTest, ALookFindsWhatSomebodyElseHasChanged) {
  pods.put("b-0", "u1");
  LeaderLabelReconciler made = reconciler();
  made.step(true, 0, false);
  pods.put("b-0", "u1");
  EXPECT_EQ(made.step(true, 0, false).changed, std::nullopt) << "it does not know";
  EXPECT_EQ(made.step(true, 0, true).changed, true);
  EXPECT_EQ(pods.label("b-0"), "true");
}

TEST_F(LeaderLabelReconcilerTest, APodThatTookTheNameIsLeftAlone) {
  pods.put("b-0", "u1");
  LeaderLabelReconciler made = reconciler();
  made.step(false, 0, false);
  pods.put("b-0", "u2");
  const Step refused = made.step(true, 0, false);
  EXPECT_EQ(refused.result, StepResult::kFailed);
  ASSERT_TRUE(refused.error);
  EXPECT_TRUE(refused.error->is_conflict());
  const Step lost = made.step(true, 0, false);
  EXPECT_EQ(lost.result, StepResult::kLost);
  EXPECT_THAT(lost.obstacle, HasSubstr("another pod now, uid u2 instead of u1"));
  EXPECT_EQ(pods.label("b-0"), std::nullopt);
  EXPECT_THAT(pods.requests(), ElementsAre("GET b-0", "PATCH b-0", "GET b-0"));
}

TEST_F(LeaderLabelReconcilerTest, AUidThatIsGivenIsNotLearned) {
  pods.put("b-0", "u2");
  LeaderLabelReconciler made = reconciler("u1");
  EXPECT_EQ(made.step(true, 0, false).result, StepResult::kLost);
  EXPECT_EQ(pods.label("b-0"), std::nullopt);
}

TEST_F(LeaderLabelReconcilerTest, APodThatIsGoneIsLost) {
  LeaderLabelReconciler made = reconciler();
  EXPECT_EQ(made.step(true, 0, false).result, StepResult::kLost);
  pods.put("b-0", "u1");
  EXPECT_EQ(made.step(true, 0, false).result, StepResult::kInStep);
  pods.remove("b-0");
  EXPECT_EQ(made.step(false, 0, false).result, StepResult::kLost);
  EXPECT_FALSE(made.pod());
}

TEST_F(LeaderLabelReconcilerTest, AFailureLeavesTheChangeToBeMade) {
  pods.put("b-0", "u1");
  LeaderLabelReconciler made = reconciler();
  made.step(false, 0, false);
  pods.refuse(403);
  const Step step = made.step(true, 0, false);
  EXPECT_EQ(step.result, StepResult::kFailed);
  EXPECT_THAT(step.obstacle, HasSubstr("PATCH /api/v1/namespaces/shop/pods/b-0: 403"));
  pods.refuse(0);
  EXPECT_EQ(made.step(true, 0, false).changed, true);
}

TEST_F(LeaderLabelReconcilerTest, KnowsThatThePodIsBeingDeleted) {
  pods.put("b-0", "u1");
  LeaderLabelReconciler made = reconciler();
  made.step(true, 0, true);
  ASSERT_TRUE(made.pod());
  EXPECT_FALSE(made.pod()->deleting);
  pods.begin_deletion("b-0");
  made.step(true, 0, true);
  EXPECT_TRUE(made.pod()->deleting);
}

}  // namespace
}  // namespace gantry::sidecar
