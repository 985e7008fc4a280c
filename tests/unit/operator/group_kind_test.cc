// SPDX-License-Identifier: Apache-2.0
#include "operator/resources/group_kind.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "protocol/group_order.h"

namespace gantry::ops {
namespace {

using Is = Finding::Is;

TEST(GroupKind, ChangesWhatTheSpecNamesAndNothingElse) {
  protocol::SubscriptionGroupConfig known;
  known.group_name = "G";
  known.consume_timeout_minute = 99;
  known.retry_max_times = 3;
  protocol::choose_order(known, std::nullopt);
  const auto wanted = wanted_group(&known, "G", {{"maxRetries", 5}, {"broadcast", false}});
  EXPECT_EQ(wanted.consume_timeout_minute, 99);
  const Finding finding = compare_group(&known, wanted);
  EXPECT_EQ(finding.is, Is::kDifferent);
  EXPECT_EQ(finding.text, "broadcast true instead of false, maxRetries 3 instead of 5");
  EXPECT_EQ(
      compare_group(&wanted, wanted_group(&wanted, "G", {{"maxRetries", 5}, {"broadcast", false}}))
          .is,
      Is::kSame);
  EXPECT_EQ(compare_group(nullptr, wanted).is, Is::kMissing);
}

TEST(GroupKind, LeavesTheOrderToTheBrokerUnlessTheSpecHasOne) {
  protocol::SubscriptionGroupConfig known = wanted_group(nullptr, "G", nlohmann::json::object());
  EXPECT_TRUE(protocol::order_follows_topics(known));
  EXPECT_FALSE(known.consume_message_orderly);
  known.consume_message_orderly = true;  // a consumer has subscribed to a FIFO topic
  EXPECT_EQ(wanted_group(&known, "G", nlohmann::json::object()), known);

  const auto concurrent = wanted_group(&known, "G", {{"order", false}});
  EXPECT_FALSE(concurrent.consume_message_orderly || protocol::order_follows_topics(concurrent));
  EXPECT_EQ(compare_group(&known, concurrent).text, "order unset instead of false");
}

TEST(GroupKind, SetsTheAttributesThatTheSpecNamesAndKeepsOthers) {
  protocol::SubscriptionGroupConfig known = wanted_group(nullptr, "G", nlohmann::json::object());
  known.attributes = {{"priority.factor", "5"}, {"lite.sub.model", "Shared"}};
  const auto wanted = wanted_group(
      &known, "G",
      {{"attributes", {{"lite.bind.topic", "chats"}, {"lite.sub.model", "Exclusive"}}}});
  EXPECT_EQ(wanted.attributes.at("priority.factor"), "5");
  EXPECT_EQ(compare_group(&known, wanted).text,
            "lite.bind.topic unset instead of chats, lite.sub.model Shared instead of Exclusive");
  EXPECT_EQ(compare_group(&wanted, wanted).is, Is::kSame);
}

}  // namespace
}  // namespace gantry::ops
