// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "state/commands.h"
#include "state/state_machine.h"

namespace gantry::state {
namespace {

using protocol::QuotaKind;

class QuotaTableTest : public ::testing::Test {
 protected:
  void apply(const EncodedCommand& command) {
    ASSERT_TRUE(machine.apply(machine.applied() + 100, command.body));
  }
  void set(const std::string& name, std::int64_t send_rate) {
    apply(put_quota_command({}, {QuotaKind::kTopic, name, {send_rate}}));
  }
  std::string matching(std::string_view topic) const {
    const protocol::Quota* const quota = machine.quotas().match(QuotaKind::kTopic, topic);
    return quota == nullptr ? "" : quota->name;
  }

  StateMachine machine;
};

TEST_F(QuotaTableTest, TheMostSpecificQuotaApplies) {
  for (const char* name : {"*", "shop*", "shop%*", "shop%orders"}) set(name, 1);
  EXPECT_EQ(matching("shop%orders"), "shop%orders");
  EXPECT_EQ(matching("shop%orders2"), "shop%*");
  EXPECT_EQ(matching("shop"), "shop*");
  EXPECT_EQ(matching("sho"), "*");
  EXPECT_EQ(machine.quotas().match(QuotaKind::kGroup, "shop"), nullptr);
  set("shop%*", 0);
  EXPECT_EQ(matching("shop%orders2"), "shop*");
  set("*", 0);
  EXPECT_EQ(matching("sho"), "");
  EXPECT_EQ(machine.quotas().size(), 2U);
}

TEST_F(QuotaTableTest, QuotasAndCreatorsSurviveASnapshotAndCreatorsGoWithTheirTopics) {
  const std::uint64_t without = machine.digest();
  set("shop*", 5);
  EXPECT_NE(machine.digest(), without);
  protocol::TopicConfig topic;
  topic.topic_name = "orders";
  apply(put_topics_command({}, {&topic, 1}));
  const std::vector<std::string> names = {"orders", "missing"};
  apply(set_creator_command({}, QuotaKind::kTopic, "alice", names));
  StateMachine loaded;
  ASSERT_TRUE(loaded.load_snapshot(machine.serialize_snapshot()));
  EXPECT_EQ(loaded.digest(), machine.digest());
  EXPECT_EQ(
      loaded.quotas().match(QuotaKind::kTopic, "shop1")->limit(protocol::QuotaLimit::kSendRate), 5);
  EXPECT_EQ(loaded.quotas().creators(QuotaKind::kTopic).counts.at("alice"), 1);
  apply(delete_topics_command({}, names));
  EXPECT_TRUE(machine.quotas().creators(QuotaKind::kTopic).counts.empty());
}

}  // namespace
}  // namespace gantry::state
