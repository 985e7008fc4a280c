// SPDX-License-Identifier: Apache-2.0
#include "operator/autoscaling/group_lag.h"

#include <gtest/gtest.h>

#include "protocol/lite.h"
#include "tests/unit/operator/fake_leader.h"

namespace gantry::ops {
namespace {

using gantry::test::refuse;
using gantry::test::with_body;
using protocol::RequestCode;
using protocol::ResponseCode;

// A leader of an earlier release. The topic chats has lite topics. The group agents is 7 messages
// behind in its one queue.
class GroupLagTest : public ::testing::Test {
 protected:
  GroupLagTest() {
    protocol::TopicConfig chats;
    chats.topic_name = "chats";
    chats.attributes["message.type"] = "LITE";
    leader.on(RequestCode::kGetSummaries, with_body(protocol::Summaries().to_json()));
    leader.on(RequestCode::kGetTopicConfig, with_body(chats.to_json()));
    leader.on(RequestCode::kGetConsumeStats, [](const protocol::Command& request) {
      protocol::ConsumeStats stats;
      if (request.find("topic") == "chats") {
        stats.offset_table[{"chats", "broker-0", 0}].broker_offset = 7;
      }
      return with_body(stats.to_json());
    });
  }
  void bind_to(const std::string& topic) {
    protocol::LiteGroupInfo info;
    info.topic = topic;
    info.lag = 5;
    info.most = {{"chat-1", 3}, {"chat-2", 2}};
    leader.on(RequestCode::kGetLiteGroupInfo, with_body(info.to_json()));
  }
  Result<std::vector<LoadReading>> read(const std::vector<GroupTopics>& groups,
                                        bool is_draining = false) {
    return read_loads(connections, {.leader = leader.address(), .is_draining = is_draining},
                      groups);
  }
  protocol::GroupLoad load(bool is_draining = false) {
    const LoadReading reading = read({{"agents", {"chats"}}}, is_draining).value().at(0);
    EXPECT_FALSE(reading.term);
    return reading.load;
  }

  test::FakeLeader leader;
  client::Connections connections{{}};
};

TEST_F(GroupLagTest, FiveHundredGroupsTakeThreeRequests) {
  std::size_t served_max = 200;
  leader.on(RequestCode::kGetSummaries, [&](const protocol::Command& request) {
    const auto asked =
        static_cast<std::size_t>(std::ranges::count(request.find("groups").value(), ';')) + 1;
    return with_body(
        protocol::Summaries{.topics = {},
                            .groups = {},
                            .term = 3,
                            .loads = std::vector<protocol::GroupLoad>(std::min(asked, served_max))}
            .to_json());
  });
  std::vector<GroupTopics> groups;
  groups.reserve(500);
  for (int i = 0; i < 500; ++i)
    groups.push_back({"g" + std::to_string(i), {"all", "t" + std::to_string(i)}});
  EXPECT_EQ(read(groups).value().size(), 500U);
  const auto requests = leader.requests(RequestCode::kGetSummaries);
  ASSERT_EQ(requests.size(), 3U);
  EXPECT_TRUE(requests[1].find("topics")->starts_with("all;t198;t199;"));
  EXPECT_TRUE(requests[1].find("groupTopics")->starts_with("0,1;0,2;"));
  served_max = 7;
  EXPECT_EQ(read(groups).value().back().term, 3);
  served_max = 0;
  EXPECT_FALSE(read(groups));
}

TEST_F(GroupLagTest, CountsLiteTopicsWithMessages) {
  bind_to("chats");
  EXPECT_EQ(load().lag, 5);
  EXPECT_EQ(load().lite_topics, 2);
}

TEST_F(GroupLagTest, AGroupThatIsNotBoundToTheTopicReadsItsQueues) {
  bind_to("tasks");
  EXPECT_EQ(load().lag, 7);
  EXPECT_EQ(load().queues, std::vector{1});
  leader.on(RequestCode::kGetLiteGroupInfo, refuse(ResponseCode::kInvalidParameter, "not bound"));
  EXPECT_EQ(load().lag, 7);
  EXPECT_FALSE(load().lite_topics);
}

TEST_F(GroupLagTest, ReportsAQuotaAndTheConsumers) {
  bind_to("chats");
  EXPECT_FALSE(load().is_throttled);
  leader.quotas.throttled["agents"] = "group agents";
  leader.online["agents"].connection_set = {{"a", "10.0.0.1:1"}, {"b", "10.0.0.2:1"}};
  EXPECT_TRUE(load().is_throttled);
  EXPECT_EQ(load().consumers, 2);
}

TEST_F(GroupLagTest, FilteredMessagesCountOnlyOnADrainingSet) {
  bind_to("tasks");
  leader.on(RequestCode::kGetConsumeStats, [](const protocol::Command& request) {
    protocol::ConsumeStats stats;
    if (request.find("topic") == "chats" && request.find("gantryLag") == "true") {
      stats.offset_table[{"chats", "broker-0", 0}] = {.broker_offset = 7, .unconsumed = 0};
    }
    return with_body(stats.to_json());
  });
  EXPECT_EQ(load().lag, 0);
  EXPECT_EQ(load(true).lag, 7);
}

TEST_F(GroupLagTest, ABusyLeaderMakesTheLagUnknown) {
  leader.on(RequestCode::kGetLiteGroupInfo, refuse(ResponseCode::kSystemBusy, "busy"));
  EXPECT_FALSE(read({{"agents", {"chats"}}}));
}

}  // namespace
}  // namespace gantry::ops
