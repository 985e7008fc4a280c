// SPDX-License-Identifier: Apache-2.0
#include "sidecar/leader_label/stale_labels.h"

#include <gtest/gtest.h>

#include "fake_pods.h"

namespace gantry::sidecar {
namespace {

using test::kLabel;

class StaleLabelsTest : public ::testing::Test {
 protected:
  static nlohmann::json leading(const std::string& name, int term) {
    return {{"metadata",
             {{"name", name},
              {"uid", "uid of " + name},
              {"resourceVersion", std::to_string(100 + term)},
              {"labels", {{kLabel, "true"}}},
              {"annotations", {{"gantry.dev/leader-term", std::to_string(term)}}}}}};
  }

  kube::test::FakeApi api;
  test::FakePods pods{api};
  kube::ApiClient client{api.account(), {.retry = {.attempts_max = 1}}};
  StaleLabels stale{kube::Pods(client, "shop"), "b-1", LeaderLabel(kLabel)};
};

TEST_F(StaleLabelsTest, OnlyLabelsOfEarlierTermsAreRemovedAndOnlyOnce) {
  pods.put_object("b-0", leading("b-0", 4));
  pods.put_object("b-2", leading("b-2", 6));
  pods.put("b-4", "of an earlier release", {{kLabel, "true"}});
  pods.put_object("other-0", leading("other-0", 1));
  ASSERT_TRUE(stale.remove_before(5));
  EXPECT_EQ(pods.label("b-0"), std::nullopt);
  EXPECT_EQ(pods.label("b-2"), "true");
  EXPECT_EQ(pods.label("b-4"), std::nullopt);
  EXPECT_EQ(pods.label("other-0"), "true");
  const auto requests = pods.requests();
  ASSERT_TRUE(stale.remove_before(5));
  EXPECT_EQ(pods.requests(), requests);
}

TEST_F(StaleLabelsTest, APodThatIsElectedAgainMeanwhileKeepsItsLabel) {
  pods.put_object("b-0", leading("b-0", 4));
  pods.before_patch = [](nlohmann::json& pod) { pod = leading("b-0", 6); };
  EXPECT_FALSE(stale.remove_before(5));
  EXPECT_TRUE(stale.remove_before(5));
  EXPECT_EQ(pods.label("b-0"), "true");
}

TEST_F(StaleLabelsTest, AFailureIsTriedAgain) {
  pods.put_object("b-0", leading("b-0", 4));
  pods.refuse(503);
  EXPECT_FALSE(stale.remove_before(5));
  pods.refuse(0);
  EXPECT_TRUE(stale.remove_before(5));
  EXPECT_EQ(pods.label("b-0"), std::nullopt);
}

}  // namespace
}  // namespace gantry::sidecar
