// SPDX-License-Identifier: Apache-2.0
#include "client/messages_left.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/group_bodies.h"
#include "tests/unit/operator/fake_leader.h"

namespace gantry::ops {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;

class MessagesLeftTest : public ::testing::Test {
 protected:
  std::vector<std::string> left() {
    client::SetTables own{"broker-1", leader.address()}, others{"broker-0", other.address()};
    EXPECT_TRUE(read_topics(connections, own));
    EXPECT_TRUE(read_groups(connections, own) && read_groups(connections, others));
    const std::array<const client::SetTables*, 2> all{&own, &others};
    const auto found = messages_left(connections, own, all);
    return found ? *found : std::vector<std::string>{"error"};
  }

  test::FakeLeader leader, other;
  client::Connections connections{{}};
};

TEST_F(MessagesLeftTest, NothingWhenEverybodyHasEverything) {
  leader.add_messages("orders", 0, 10);
  leader.has_consumed("billing", "orders", 10);
  leader.add_topic("empty");
  leader.add_group("idle");
  leader.add_messages("SCHEDULE_TOPIC_XXXX", 0, 3);  // the broker's own
  EXPECT_THAT(left(), IsEmpty());
}

TEST_F(MessagesLeftTest, CountsWhatAGroupHasNotConsumed) {
  leader.add_messages("orders", 5, 10);
  leader.has_consumed("billing", "orders", 11);
  leader.has_consumed("late", "orders", 2);  // 2, 3 and 4 are deleted
  leader.has_consumed("done", "orders", 15);
  EXPECT_THAT(left(),
              UnorderedElementsAre("the group billing has not consumed 4 messages of orders",
                                   "the group late has not consumed 10 messages of orders"));
}

TEST_F(MessagesLeftTest, CountsWhatNobodyConsumes) {
  leader.add_messages("orders", 5, 10);
  leader.add_group("idle");
  EXPECT_THAT(left(), ElementsAre("no group consumes the 10 messages of orders"));
}

TEST_F(MessagesLeftTest, CountsWhatIsStillToCome) {
  leader.info.table = {{"scheduleMessageOffset_1", "7,7"},
                       {"scheduleMessageOffset_3", "3,5"},
                       {"gantryOpenTransactions", "2"}};
  EXPECT_THAT(left(), ElementsAre("2 delayed messages are not due yet", "2 transactions are open"));
}

TEST_F(MessagesLeftTest, CountsTimers) {
  leader.timers.topics["orders"].count = 3;
  leader.timers.topics["done"].count = 0;
  EXPECT_THAT(left(), ElementsAre("3 messages of orders wait for their delivery time"));
}

TEST_F(MessagesLeftTest, CountsQueuesThatNobodyReads) {
  leader.add_messages("orders", 0, 10);
  leader.has_consumed("billing", "orders", 10);
  leader.stored["orders"].offset_table[{"orders", "broker-1", 1}] = {.min_offset = 0,
                                                                     .max_offset = 3};
  EXPECT_THAT(left(), ElementsAre("the group billing has not consumed 3 messages of orders"));
}

TEST_F(MessagesLeftTest, TakesNoSilenceForNoTransactions) {
  leader.info.table.clear();
  EXPECT_THAT(left(), ElementsAre("its leader does not report whether transactions are open"));
}

TEST_F(MessagesLeftTest, SaysWhenItCannotKnow) {
  leader.add_messages("orders", 0, 10);
  leader.on(protocol::RequestCode::kGetTopicStatsInfo,
            gantry::test::refuse(protocol::ResponseCode::kSystemError, "not now"));
  EXPECT_THAT(left(), ElementsAre("error"));
}

TEST_F(MessagesLeftTest, CountsGroupsThatHaveConsumedElsewhereOnly) {
  leader.add_messages("orders", 5, 10);
  leader.has_consumed("billing", "orders", 15);
  other.has_consumed("billing", "orders", 2);
  other.has_consumed("away", "orders", 2);
  other.has_consumed("away", "returns", 2);
  EXPECT_THAT(left(), ElementsAre("the group away has not consumed 10 messages of orders"));
  other.groups.groups.erase("away");  // offsets stay
  EXPECT_THAT(left(), IsEmpty());
}

TEST_F(MessagesLeftTest, LeavesOutGroupsThatDoNotWaitForTheTopic) {
  leader.add_messages("orders", 0, 10);
  leader.has_consumed("billing", "orders", 10);
  for (const char* group : {"everybody", "elsewhere"}) {
    leader.has_consumed(group, "orders", 3);
    leader.online[group].subscription_table["returns"];
  }
  const auto keep_subscription = [&](std::optional<protocol::SubscriptionData> kept) {
    const protocol::QuerySubscriptionResponse response{"group", "orders", std::move(kept)};
    leader.on(protocol::RequestCode::kQuerySubscriptionByConsumer,
              gantry::test::with_body(response.to_json()));
  };
  keep_subscription(protocol::build_subscription("orders", "*", "TAG").value());
  EXPECT_THAT(left(), ::testing::SizeIs(2)) << "both have dropped the topic with a backlog";
  keep_subscription(std::nullopt);
  EXPECT_THAT(left(), IsEmpty());
  leader.online["everybody"].subscription_table["orders"];
  EXPECT_THAT(left(), ElementsAre("the group everybody has not consumed 7 messages of orders"));
  leader.online["everybody"].message_model = protocol::MessageModel::kBroadcasting;
  EXPECT_THAT(left(), IsEmpty());
}

}  // namespace
}  // namespace gantry::ops
