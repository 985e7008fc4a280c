// SPDX-License-Identifier: Apache-2.0
#include "operator/resources/group_kind.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

namespace gantry::ops {
namespace {

using Is = Finding::Is;

TEST(GroupKind, ChangesWhatTheSpecNamesAndNothingElse) {
  protocol::SubscriptionGroupConfig known;
  known.group_name = "G";
  known.consume_timeout_minute = 99;
  known.retry_max_times = 3;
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

TEST(GroupKind, SetsTheAttributesThatTheSpecNamesAndKeepsOthers) {
  protocol::SubscriptionGroupConfig known;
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
