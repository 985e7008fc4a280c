// SPDX-License-Identifier: Apache-2.0
#include "operator/resources/topic_sets.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "client/placement.h"

namespace gantry::ops {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using enum protocol::Placement;

class TopicSetsTest : public ::testing::Test {
 protected:
  client::Names chosen(const nlohmann::json& spec) const {
    return free_choice(*SetsSpec::of(spec), sets).value();
  }
  std::string refusal(const nlohmann::json& spec) const {
    const auto parsed = SetsSpec::of(spec);
    return parsed ? free_choice(*parsed, sets).error().message : parsed.error().message;
  }

  std::vector<TopicOnSet> sets{{.name = "a", .queues = 30},
                               {.name = "b", .queues = 10},
                               {.name = "c", .queues = 20},
                               {.name = "d", .is_draining = true}};
};

TEST_F(TopicSetsTest, ANewTopicGetsTheSetsWithTheFewestQueues) {
  EXPECT_THAT(chosen({{"sets", 2}}), ElementsAre("b", "c"));
  EXPECT_THAT(chosen(nlohmann::json::object()), ElementsAre("a", "b", "c"));
  EXPECT_THAT(chosen({{"brokerSet", "a"}}), ElementsAre("a"));
  EXPECT_THAT(chosen({{"brokerSets", {"c", "a"}}}), ElementsAre("a", "c"));
}

TEST_F(TopicSetsTest, AChoiceIsKeptAndTakenUpAgain) {
  sets[0].state = kOpen;
  EXPECT_THAT(chosen({{"sets", 1}}), ElementsAre("a"));
  sets[2].state = kLeaving;
  EXPECT_THAT(chosen({{"sets", 2}}), ElementsAre("a", "c"));
  sets[0] = {.name = "a", .was_open = true, .queues = 30};  // deleted by hand
  EXPECT_THAT(chosen({{"sets", 1}}), ElementsAre("a"));
}

TEST_F(TopicSetsTest, ADrainingSetIsReplaced) {
  sets[3].state = kOpen;
  EXPECT_THAT(chosen({{"sets", 1}}), ElementsAre("b"));
  EXPECT_THAT(fixed_choice(sets), ElementsAre("d"));
  sets[0].state = kOpen;
  EXPECT_THAT(fixed_choice(sets), ElementsAre("a", "d"));
}

TEST_F(TopicSetsTest, RefusalsNameTheCauseAndTheRemedy) {
  EXPECT_THAT(refusal({{"sets", 4}}), HasSubstr("the cluster has 3 broker sets; lower it"));
  EXPECT_THAT(refusal({{"brokerSet", "x"}}), HasSubstr("does not exist; expected one of a, b, c"));
  EXPECT_THAT(refusal({{"brokerSet", "d"}}), HasSubstr("is being removed"));
  EXPECT_THAT(refusal({{"brokerSet", "a"}, {"sets", 1}}), HasSubstr("only one of"));
}

TEST(NextPlacement, EveryStateLeadsToOpenOrRetiredThroughItsWait) {
  for (const auto state : {kAbsent, kLeaving, kRetired})
    EXPECT_EQ(client::next_placement(state, true), kJoining);
  for (const auto state : {kJoining, kOpen}) {
    EXPECT_EQ(client::next_placement(state, true), kOpen);
    EXPECT_EQ(client::next_placement(state, false), kLeaving);
  }
  EXPECT_EQ(client::next_placement(kLeaving, false), kRetired);
  EXPECT_EQ(client::next_placement(kRetired, false), kRetired);
  EXPECT_EQ(client::next_placement(kAbsent, false), kAbsent);
}

}  // namespace
}  // namespace gantry::ops
