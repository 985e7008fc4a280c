// SPDX-License-Identifier: Apache-2.0
// The pure decisions behind the reasons and traces.
#include <gtest/gtest.h>

#include "broker/messaging/client/member_subscriptions.h"
#include "broker/messaging/trace/failure_rate.h"
#include "broker/messaging/trace/subscription_conflict.h"

namespace gantry::broker {
namespace {

std::vector<protocol::SubscriptionData> tags_of(const char* first, const char* second = "*") {
  return {protocol::build_subscription("T", first, "TAG").value(),
          protocol::build_subscription("U", second, "TAG").value()};
}

TEST(FilterKey, IgnoresOnlyWhatCannotChangeTheMatches) {
  EXPECT_EQ(filter_key("TAG", "a || b"), filter_key("", "b||a||b"));
  EXPECT_EQ(filter_key("TAG", "*"), filter_key("TAG", ""));
  EXPECT_NE(filter_key("TAG", "a"), filter_key("TAG", "b"));
  EXPECT_NE(filter_key("TAG", "a"), filter_key("SQL92", "a"));
  EXPECT_EQ(filter_key("SQL92", "a = 'x y'"), filter_key("SQL92", "a='x y'"));
  EXPECT_NE(filter_key("SQL92", "a = 'x y'"), filter_key("SQL92", "a = 'xy'"));
}

TEST(MemberSubscriptions, StoresAgreeingMembersOnce) {
  MemberSubscriptions members;
  const std::size_t growth = members.growth_by(0, tags_of("A"));
  const auto first = members.set(0, tags_of("A"), "a", 1);
  EXPECT_EQ(members.bytes(), growth);
  EXPECT_EQ(members.growth_by(first, tags_of("B")), 0U);
  EXPECT_EQ(members.growth_by(0, tags_of("A")), 0U);
  EXPECT_EQ(members.set(0, tags_of("A"), "b", 2), first);
  EXPECT_EQ(members.bytes(), growth);
  members.leave(first, "a", 3);
  members.leave(first, "b", 4);
  EXPECT_EQ(members.bytes(), 0U);
  EXPECT_FALSE(members.former());
}

TEST(MemberSubscriptions, RemembersTheLastDeployment) {
  MemberSubscriptions members;
  const auto old = members.set(0, tags_of("A", "B"), "old", 1);
  members.set(0, tags_of("B", "A"), "new", 2);
  EXPECT_TRUE(members.differ());
  members.leave(old, "old", 3);
  EXPECT_FALSE(members.differ());
  ASSERT_TRUE(members.former());
  EXPECT_EQ(members.former()->since_ms, 2);
  EXPECT_EQ(members.former()->until_ms, 3);
  EXPECT_EQ(members.former()->variant.filters.at("T").expression, "A");
}

TEST(Loss, DependsOnWhoGotTheMessageAndHowItFilters) {
  using enum Handling::Step;
  const protocol::TopicFilter tag{"TAG", "A"}, sql{"SQL92", "a > 1"};
  const Faction wants{&tag, {"wants"}, true}, by_tag{&tag, {"tag"}}, by_sql{&sql, {"sql"}},
      absent{nullptr, {"absent"}};
  const auto loss = [&](const Faction& other, Handling handling, bool owns_queues = true) {
    return loss_of(std::vector{wants, other}, handling, owns_queues);
  };
  EXPECT_EQ(loss(by_tag, {kDelivered, 0, "tag"}), Loss::kCertain);
  EXPECT_EQ(loss(by_tag, {kDelivered, 0, "wants"}), Loss::kNone);
  EXPECT_EQ(loss(by_tag, {kDelivered, 0, "gone"}), Loss::kPossible);
  EXPECT_EQ(loss(by_sql, {kDelivered, 0, "sql"}), Loss::kNone);
  EXPECT_EQ(loss(by_sql, {kSkipped}), Loss::kCertain);
  EXPECT_EQ(loss(absent, {kUnrecorded}), Loss::kNone);
  EXPECT_EQ(loss(absent, {kPending}), Loss::kThreatened);
  EXPECT_EQ(loss(absent, {kPending}, false), Loss::kNone);
  EXPECT_EQ(loss_of(std::vector{by_tag, by_sql}, {kSkipped}, true), Loss::kNone);
}

TEST(FailureRate, NeedsSeveralMessagesAndHalfOfTheDeliveries) {
  EXPECT_TRUE(is_failing({.unfinished = 3, .failed = 5, .delivered = 10}));
  EXPECT_FALSE(is_failing({.unfinished = 2, .failed = 9, .delivered = 10}));
  EXPECT_TRUE(is_failing({.unfinished = 2, .failed = 2, .delivered = 2}));
  EXPECT_FALSE(is_failing({.unfinished = 1, .failed = 10, .delivered = 10}));
  EXPECT_TRUE(is_failing({.failed = 3, .delivered = 3, .dead = 3}));
  EXPECT_FALSE(is_failing({.unfinished = 1000, .failed = 4, .delivered = 10}));
}

TEST(FailureRate, ANewLeaderNeedsItsOwnEvidence) {
  EXPECT_FALSE(is_failing({.unfinished = 1000}));
  EXPECT_FALSE(is_failing({.unfinished = 1000, .failed = 1, .delivered = 2}));
  OutcomeWindow window(0);
  window.sample({.acknowledged = -50}, 0);
  EXPECT_EQ(window.recent({.delivered = 20, .acknowledged = -32}).acknowledged, 18);
}

TEST(OutcomeWindow, ForgetsOldDeliveriesOnlyWhenThereAreNewOnes) {
  OutcomeWindow window(0);
  window.sample({1000, 5}, 10'000);
  window.sample({1000, 5}, 3'600'000);
  EXPECT_EQ(window.recent({1000, 5}).delivered, 1000);
  window.sample({1030, 35}, 3'610'000);
  EXPECT_EQ(window.recent({1030, 35}).delivered, 30);
  EXPECT_EQ(window.recent({1030, 35}).sent_back, 30);
  window.sample({1100, 35}, 3'620'000);
  EXPECT_EQ(window.recent({1100, 35}).sent_back, 0);
  EXPECT_EQ(window.recent({7, 0}).delivered, 7) << "the counters have restarted";
}

}  // namespace
}  // namespace gantry::broker
