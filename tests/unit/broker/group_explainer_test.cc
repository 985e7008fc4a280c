// SPDX-License-Identifier: Apache-2.0
// The reasons that a broker gives for a consumer group's lag.
#include <span>
#include <thread>

#include "tests/unit/broker/diagnosis_rig.h"

namespace gantry::broker::test {
namespace {

using protocol::LagCause;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class GroupExplainerTest : public DiagnosisRig {
 protected:
  protocol::GroupExplanation explain(const std::string& group = "G") {
    return protocol::GroupExplanation::from_json(
               rig_.call(Code::kExplainGroup, {{"consumerGroup", group}}).body)
        .value();
  }
  std::vector<std::string> reasons() {
    std::vector<std::string> lines;
    for (const protocol::LagReason& one : explain().reasons)
      lines.push_back(std::string(name_of(one.reason)) + ' ' + one.topic + ": " + one.detail);
    return lines;
  }
  bool has(LagCause cause, const std::string& group = "G") {
    return std::ranges::count(explain(group).reasons, cause, &protocol::LagReason::reason) > 0;
  }
  // Samples are taken by a timer, which the moved clock does not affect.
  bool becomes_stuck(const std::string& group = "G") {
    for (int tries = 0; tries < 6; ++tries) {
      rig_.clock.move(std::chrono::seconds(16));
      const auto end = std::chrono::steady_clock::now() + std::chrono::milliseconds(2500);
      for (; std::chrono::steady_clock::now() < end;
           std::this_thread::sleep_for(std::chrono::milliseconds(50))) {
        if (has(LagCause::kStuck, group)) return true;
      }
    }
    return false;
  }
};

TEST_F(GroupExplainerTest, NamesEachMembersFilterUntilTheyAgree) {
  join("a", {{"T", "A || B"}});
  join("b", {{"T", "B||A"}});
  EXPECT_THAT(reasons(), IsEmpty());
  join("c", {{"T", "price > 5"}});
  EXPECT_THAT(reasons(), ElementsAre("subscriptions differ T: a and 1 more subscribes to 'A || B'; "
                                     "c subscribes to 'price > 5'"));
  EXPECT_EQ(explain().subscribers.size(), 2U);
  leave("a");
  join("b", {{"T", "price>5"}});
  EXPECT_THAT(reasons(), IsEmpty());
  EXPECT_THAT(explain().subscribers.at(0).client_ids, ElementsAre("b", "c"));
}

TEST_F(GroupExplainerTest, NamesTheTopicsThatOnlySomeMembersRead) {
  rig_.create_topic("U");
  join("a", {{"T", "*"}});
  join("b", {{"U", "*"}});
  EXPECT_THAT(reasons(),
              ElementsAre("subscriptions differ T: a subscribes to '*'; b does not subscribe",
                          "subscriptions differ U: a does not subscribe; b subscribes to '*'"));
}

TEST_F(GroupExplainerTest, LetsPullConsumersSplitTopicsWhileAllAreRead) {
  rig_.create_topic("U");
  join("a", {{"T", "*"}}, protocol::ConsumeType::kActively);
  join("b", {{"U", "*"}}, protocol::ConsumeType::kActively);
  EXPECT_THAT(reasons(), IsEmpty());
  put("unread");
  rig_.clock.move(std::chrono::seconds(16));
  EXPECT_TRUE(has(LagCause::kSubscriptionsDiffer));
}

TEST_F(GroupExplainerTest, TellsAFewRetriesFromAFailingGroup) {
  join("a", {{"T", "*"}});
  const std::vector<Sent> sent = put_many(20);
  pull("a");
  commit(20);
  EXPECT_THAT(reasons(), IsEmpty());
  for (const Sent& one : std::span(sent).first(4)) send_back(one);
  EXPECT_THAT(reasons(), ElementsAre("retrying T: 4 waiting for a retry"));
  for (const Sent& one : std::span(sent).subspan(4)) send_back(one);
  EXPECT_THAT(
      reasons(),
      ElementsAre("failing T: 20 waiting for a retry; 20 of the last 20 deliveries failed"));
  rig_.restart();
  EXPECT_THAT(reasons(), ElementsAre("retrying T: 20 waiting for a retry"));
}

TEST_F(GroupExplainerTest, OnlyRecentDeadLettersMakeAGroupFailing) {
  join("a", {{"T", "*"}});
  const std::vector<Sent> sent = put_many(5);
  pull("a");
  for (const Sent& one : sent) send_back(one, -1);
  commit(5);
  const std::string letters = "dead letters %DLQ%G: 5 in the dead-letter queue";
  EXPECT_THAT(
      reasons(),
      ElementsAre("failing T: 5 of the last 5 deliveries failed; 5 became dead letters", letters));
  for (int minute = 0; minute < 6; ++minute) {
    rig_.clock.move(std::chrono::minutes(1));
    join("a", {{"T", "*"}});
  }
  EXPECT_THAT(reasons(), ElementsAre(letters));
}

TEST_F(GroupExplainerTest, RestartsTheClockOfAGroupThatWasOffline) {
  join("a", {{"T", "*"}});
  put("waits");
  ASSERT_TRUE(becomes_stuck());
  leave("a");
  EXPECT_THAT(reasons(), ElementsAre("no consumer T: 1 waiting; no consumer online"));
  join("a", {{"T", "*"}});
  EXPECT_THAT(reasons(), ElementsAre("backlog T: 1 waiting"));
}

TEST_F(GroupExplainerTest, CountsTheQueuesThatItDoesNotList) {
  rig_.create_topic("Wide", 25);
  for (int queue = 0; queue < 25; ++queue) put("waits", "A", "Wide", queue);
  join("a", {{"Wide", "*"}});
  ASSERT_TRUE(becomes_stuck());
  EXPECT_EQ(reasons().size(), 21U);
  EXPECT_THAT(reasons(), Contains("stuck Wide: 5 queues that are not listed"));
}

TEST_F(GroupExplainerTest, PrefersStuckTopicsIfThereAreTooManyAndSaysSo) {
  Filters filters;
  for (int i = 100; i < 310; ++i) {
    rig_.create_topic("T" + std::to_string(i));
    filters["T" + std::to_string(i)] = "*";
  }
  put("waits", "A", "T309");
  join("a", filters);
  EXPECT_TRUE(becomes_stuck());
  EXPECT_THAT(explain().notes, ElementsAre("Only 200 of the group's 210 topics were examined."));
}

TEST_F(GroupExplainerTest, ReadsTheReasonsOfOtherReleases) {
  const auto read = protocol::GroupExplanation::from_json(
      R"({"reasons":[{"reason":"no consumer"},{"reason":"a later one"}]})");
  ASSERT_TRUE(read);
  EXPECT_EQ(read->reasons.at(0).reason, LagCause::kNoConsumer);
  EXPECT_EQ(read->reasons.at(1).reason, LagCause::kUnknown);
}

}  // namespace
}  // namespace gantry::broker::test
