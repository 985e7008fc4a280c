// SPDX-License-Identifier: Apache-2.0
// What the broker counts for topics and groups stays within its share of the memory.
#include "broker/common/stats.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "broker/common/memory_budgets.h"

namespace gantry::broker {
namespace {

TEST(StatsRoom, TopicsWithoutRoomForRatesGetThemWhenOthersAreDeleted) {
  BrokerStats stats;
  WorkBudget all = WorkBudget::unlimited();
  stats.limit(4 * StatsItem::kBytes);
  stats.count_put(stats.topic("first"), MessageType::kNormal, 10, 1);
  stats.sample(10'000, "cluster", all);
  stats.count_put(stats.topic("second"), MessageType::kNormal, 10, 1);
  stats.sample(20'000, "cluster", all);
  EXPECT_TRUE(stats.has_item(StatName::kTopicPutNums, "first"));
  EXPECT_FALSE(stats.has_item(StatName::kTopicPutNums, "second"));
  EXPECT_EQ(stats.topic("second").put_messages, 1U) << "its counters need no room";

  stats.keep_topics([](std::string_view topic) { return topic != "first"; }, all);
  stats.sample(30'000, "cluster", all);
  EXPECT_FALSE(stats.topics().contains("first"));
  EXPECT_FALSE(stats.has_item(StatName::kTopicPutNums, "first"));
  EXPECT_TRUE(stats.has_item(StatName::kTopicPutNums, "second"));
}

TEST(StatsRoom, CountersOfGroupsAreLimitedAndGoWithTheirGroup) {
  BrokerStats stats;
  WorkBudget all = WorkBudget::unlimited();
  stats.limit(10'000);
  for (int i = 0; i < 100; ++i) stats.count_get("t", "g" + std::to_string(i), 1, 1, 0);
  EXPECT_LT(stats.groups().size(), 50U);
  EXPECT_EQ(stats.get_messages, 100U);
  stats.keep_groups([](std::string_view) { return true; },
                    [](std::string_view group) { return group == "g0"; }, all);
  EXPECT_EQ(stats.groups().size(), 1U);
  EXPECT_NE(stats.find_group_topic("t", "g0"), nullptr);
}

TEST(StatsSlices, EveryCounterIsSampledOnceWhileTheTableGrows) {
  constexpr int kTopics = 1000;
  BrokerStats stats;
  const auto count = [&](const std::string& name) {
    stats.count_put(stats.topic(name), MessageType::kNormal, 10, 1);
  };
  const auto sampled = [&] {
    int topics = 0;
    for (int i = 0; i < kTopics; ++i) {
      const StatsWindow minute = stats.item(StatName::kTopicPutNums, std::to_string(i)).minute();
      topics += minute.sum == 1 && minute.tps == 0.1 ? 1 : 0;
    }
    return topics;
  };
  for (int i = 0; i < kTopics; ++i) count(std::to_string(i));
  int added = 0;
  for (bool is_complete = false; !is_complete;) {
    const int before = sampled();
    WorkBudget slice(std::chrono::microseconds(100));
    is_complete = stats.sample(10'000, "cluster", slice);
    EXPECT_LE(sampled() - before, 60);
    for (int i = 0; i < 200 && added < 3 * kTopics; ++i) count("new" + std::to_string(added++));
  }
  EXPECT_EQ(sampled(), kTopics);
}

// See rate_bytes(), and the chart's default memory.
TEST(StatsRoom, OneGibibyteHoldsTheRatesOf5000TopicsWithTwoGroupsEach) {
  BrokerStats stats;
  stats.limit(rate_bytes(1 << 30));
  for (int i = 0; i < 5000; ++i) {
    stats.count_put(stats.topic(std::to_string(i)), MessageType::kNormal, 10, 1);
    for (const char* group : {"a", "b"}) stats.count_get(std::to_string(i), group, 1, 1, 0);
  }
  WorkBudget all = WorkBudget::unlimited();
  stats.sample(10'000, "cluster", all);
  ASSERT_EQ(stats.groups().size(), 10'000U);
  for (const auto& [key, counters] : stats.groups())
    ASSERT_TRUE(stats.has_item(StatName::kGroupGetNums, key)) << key;
}

}  // namespace
}  // namespace gantry::broker
