// SPDX-License-Identifier: Apache-2.0
// Lite topics and who has subscribed to them.
#include <fmt/core.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "fakes.h"
#include "protocol/lite.h"
#include "state/state_machine.h"
#include "tests/unit/state/stamp.h"

namespace gantry::state {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Pair;

class LitesTest : public ::testing::Test {
 protected:
  LitesTest() {
    apply(set_feature_level_command(kStamp, kLiteLevel));
    protocol::TopicConfig lite = topic("P");
    lite.attributes["message.type"] = "LITE";
    apply(put_topics_command(kStamp, std::vector{lite, topic("Plain")}));
    apply(put_groups_command(kStamp, std::vector{group("g")}));
  }
  void apply(const EncodedCommand& command) {
    const auto applied = machine_.apply(end_ = end_ + 1000, command.body);
    ASSERT_TRUE(applied) << applied.error().message;
  }
  // A message whose record leads to the one before, if `linked`.
  void message(std::string_view lite, std::int64_t offset, bool linked = true,
               std::string_view parent = "P") {
    const LiteTopic* const known = machine_.lites().find(parent, lite);
    const LogPosition position = end_;
    end_ = end_ + 1000;
    machine_.apply_lite(
        end_, {.topic = parent,
               .lite = lite,
               .offset = QueueOffset(offset),
               .position = position,
               .previous = linked && known != nullptr ? known->last() : LiteMessage::kNoPrevious,
               .store_ms = offset});
  }
  void subscribe(const std::string& client, std::vector<std::string> add,
                 std::vector<std::string> remove = {}) {
    apply(change_lite_subscriptions_command(
        kStamp, std::vector{LiteSubscriptionChange{"g", client, "P", std::move(add),
                                                   std::move(remove), false}}));
  }
  std::vector<std::string> subscribers(std::string_view lite) const {
    std::vector<std::string> clients;
    for (const auto& [group, client] :
         machine_.lite_subscriptions().of_queue(protocol::lite_queue("P", lite))) {
      clients.emplace_back(client);
    }
    return clients;
  }
  void expect_the_same_from_a_snapshot() const {
    StateMachine other;
    const auto loaded = other.load_snapshot(machine_.serialize_snapshot());
    ASSERT_TRUE(loaded) << loaded.error().message;
    EXPECT_EQ(other.digest(), machine_.digest());
  }

  StateMachine machine_;
  LogPosition end_;
};

TEST_F(LitesTest, AMessageMakesItsLiteTopic) {
  message("a", 0);
  message("b", 0);
  message("a", 1);
  message("a", 1);  // it comes again when the log is read again
  const LiteTopic* const a = machine_.lites().find_queue("%LMQ%$P$a");
  ASSERT_NE(a, nullptr);
  EXPECT_EQ(a->begin().v, 0);
  EXPECT_EQ(a->end().v, 2);
  EXPECT_EQ(machine_.lites().size(), 2U);
  message("x", 0, true, "Plain");
  EXPECT_EQ(machine_.lites().size(), 2U) << "the topic is not of the type LITE";
  expect_the_same_from_a_snapshot();
}

// From each place, records lead back as far as to the message behind the place before.
TEST_F(LitesTest, EachMessageCanBeFoundFromAPlaceBehindIt) {
  std::vector<bool> linked;
  for (std::int64_t offset = 0; offset < 300; ++offset) {
    linked.push_back(offset % 50 != 7);
    message("a", offset, linked.back());
  }
  const LiteTopic& a = *machine_.lites().find("P", "a");
  for (std::int64_t offset = 0; offset < 300; ++offset) {
    const auto place = a.place_behind(QueueOffset(offset));
    ASSERT_GE(place.offset.v, offset);
    ASSERT_LT(place.offset.v, offset + 64);
    for (std::int64_t at = place.offset.v; at > offset; --at) {
      EXPECT_TRUE(linked[static_cast<std::size_t>(at)]) << at << " to " << offset;
    }
  }
  expect_the_same_from_a_snapshot();
}

TEST_F(LitesTest, AMessageThatComesMeanwhileKeepsItsLiteTopic) {
  message("a", 0);
  message("b", 0);
  const LogPosition decided = end_;
  message("b", 1);
  apply(commit_offsets_command(kStamp,
                               std::vector{OffsetEntry{"g", "%LMQ%$P$a", 0, QueueOffset(1)},
                                           OffsetEntry{"g", "%LMQ%$P$b", 0, QueueOffset(1)}}));
  apply(delete_lites_command(kStamp, "P", std::vector<std::string>{"a", "b", "c"}, decided));
  EXPECT_EQ(machine_.lites().find("P", "a"), nullptr);
  EXPECT_NE(machine_.lites().find("P", "b"), nullptr);
  EXPECT_FALSE(machine_.offsets().committed("g", "%LMQ%$P$a", 0));
  EXPECT_TRUE(machine_.offsets().committed("g", "%LMQ%$P$b", 0));
  message("a", 1);
  EXPECT_EQ(machine_.lites().find("P", "a")->begin().v, 1) << "it was on its way";
}

TEST_F(LitesTest, TheyGoWithTheLogAndWithTheirTopic) {
  for (std::int64_t offset = 0; offset < 100; ++offset) message("long", offset);
  message("old", 0);
  const LogPosition behind_old = end_;
  message("long", 100);
  apply(trim_log_command(kStamp, behind_old));
  EXPECT_EQ(machine_.lites().find("P", "old"), nullptr);
  EXPECT_EQ(machine_.lites().find("P", "long")->end().v, 101);
  EXPECT_GE(machine_.lites().find("P", "long")->begin().v, 64);
  expect_the_same_from_a_snapshot();
  apply(delete_topics_command(kStamp, std::vector<std::string>{"P"}));
  EXPECT_EQ(machine_.lites().size(), 0U);
}

TEST_F(LitesTest, SubscriptionsBelongToClients) {
  subscribe("c1", {"a", "b"});
  subscribe("c2", {"a"});
  EXPECT_THAT(subscribers("a"), ElementsAre("c1", "c2"));
  EXPECT_EQ(machine_.lite_subscriptions().size(), 3U);
  subscribe("c1", {"c"}, {"a"});
  EXPECT_THAT(subscribers("a"), ElementsAre("c2"));
  EXPECT_THAT(machine_.lite_subscriptions().find("g", "c1")->lites, ElementsAre("b", "c"));
  expect_the_same_from_a_snapshot();
  apply(change_lite_subscriptions_command(
      kStamp, std::vector{LiteSubscriptionChange{"g", "c1", "P", {}, {}, true}}));
  EXPECT_EQ(machine_.lite_subscriptions().find("g", "c1"), nullptr);
  EXPECT_THAT(subscribers("b"), IsEmpty());
  apply(delete_group_command(kStamp, "g", CleanOffsets::kNo));
  EXPECT_EQ(machine_.lite_subscriptions().size(), 0U);
  EXPECT_THAT(subscribers("a"), IsEmpty());
}

}  // namespace
}  // namespace gantry::state
