// SPDX-License-Identifier: Apache-2.0
// When the leader writes what a group subscribes to, and what it writes.
#include "broker/messaging/client/subscription_replicator.h"

#include <gtest/gtest.h>

#include "broker/messaging/client/client_manager.h"
#include "tests/unit/state/fakes.h"

namespace gantry::broker {
namespace {

using protocol::SubscriptionData;
using state::subscription;
using state::subscriptions;

ConsumerGroup online(std::vector<SubscriptionData> all) {
  ConsumerGroup group;
  for (SubscriptionData& data : all) {
    std::string topic = data.topic;
    group.subscriptions.emplace(std::move(topic), Subscription{std::move(data), 0});
  }
  return group;
}

class SubscriptionReplicatorTest : public ::testing::Test {
 protected:
  SubscriptionReplicatorTest() {
    proposals_.begin_term(Term(1));
    proposals_.set_feature_level(state::kServingLevel, {});
    proposals_.put_groups({state::group("g")}, {});
    log_.commit_all();
  }

  // A heartbeat after which the group is `online_`, or another event that shows it.
  void note(std::vector<SubscriptionData> all, Heard heard = Heard::kAll) {
    online_ = online(std::move(all));
    keeper_.note("g", online_, heard);
  }
  void write_due() {
    keeper_.write_due([this](const std::string&) { return is_online_ ? &online_ : nullptr; });
  }
  const state::GroupSubscriptions* known() const { return machine_.subscriptions().find("g"); }

  state::FakeClock clock_;
  state::StateMachine machine_;
  state::FakeCommandLog log_{machine_};
  state::OffsetManager offsets_{machine_, log_, clock_};
  state::Proposals proposals_{machine_, log_, offsets_, clock_};
  std::set<std::string, std::less<>> backlogs_;
  HasBacklog has_backlog_ = [this](std::string_view, std::string_view topic) {
    return backlogs_.contains(topic);
  };
  SubscriptionReplicator keeper_{machine_, proposals_, clock_, has_backlog_};
  ConsumerGroup online_;
  bool is_online_ = true;
};

TEST_F(SubscriptionReplicatorTest, TheFirstHeartbeatIsWrittenAtOnceAndItsRepetitionNever) {
  const auto all = {subscription("t", "A || B", 100), subscription("%RETRY%g", "*", 100)};
  note(all);
  note(all);
  EXPECT_EQ(log_.pending(), 1U) << "the first is on its way";
  log_.commit_all();
  ASSERT_NE(known(), nullptr);
  EXPECT_EQ(*known(), subscriptions(all));
  clock_.advance_ms(SubscriptionReplicator::kIntervalMs);
  note(all);
  write_due();
  EXPECT_EQ(log_.pending(), 0U);
}

TEST_F(SubscriptionReplicatorTest, ADroppedTopicStaysWhileItHasABacklog) {
  const auto kept = subscription("kept", "*", 1), behind = subscription("behind", "A", 1);
  note({kept, behind, subscription("consumed", "*", 1), subscription("%RETRY%g", "*", 1)});
  const auto after_a_heartbeat = [&] {
    log_.commit_all();
    clock_.advance_ms(SubscriptionReplicator::kIntervalMs);
    note({kept});
    log_.commit_all();
    return *known();
  };
  backlogs_ = {"behind", "%RETRY%g"};
  EXPECT_EQ(after_a_heartbeat(), subscriptions({kept, behind}));
  backlogs_ = {"consumed"};
  EXPECT_EQ(after_a_heartbeat(), subscriptions({kept}));
}

TEST_F(SubscriptionReplicatorTest, TheFirstStartOfAGroupStays) {
  const auto start_after_hearing = [this](std::optional<LogPosition> start) {
    clock_.advance_ms(SubscriptionReplicator::kIntervalMs);
    online_ = online({subscription("t", "*", 1)});
    online_.subscriptions.at("t").begins_at = start;
    keeper_.note("g", online_, Heard::kAll);
    log_.commit_all();
    return known()->start_of("t");
  };
  EXPECT_EQ(start_after_hearing(LogPosition(0)), LogPosition(0));
  EXPECT_EQ(start_after_hearing(LogPosition(500)), LogPosition(0)) << "as after a restart";
  EXPECT_EQ(start_after_hearing(std::nullopt), std::nullopt) << "it now wants another beginning";
}

TEST_F(SubscriptionReplicatorTest, ModelAndTypeCountAsWell) {
  ConsumerGroup group = online({subscription("t", "*", 1)});
  group.message_model = protocol::MessageModel::kBroadcasting;
  group.consume_type = protocol::ConsumeType::kActively;
  keeper_.note("g", group, Heard::kAll);
  log_.commit_all();
  ASSERT_NE(known(), nullptr);
  EXPECT_EQ(known()->message_model, protocol::MessageModel::kBroadcasting);
  EXPECT_EQ(known()->consume_type, protocol::ConsumeType::kActively);
}

TEST_F(SubscriptionReplicatorTest, ClientsThatDifferWriteOnceInAnInterval) {
  const std::size_t before = log_.appended();
  for (int i = 0; i < 100; ++i) {
    note({subscription("t", "*", 1)});
    note({subscription("u", "*", 2)});
    write_due();
    log_.commit_all();
    clock_.advance_ms(SubscriptionReplicator::kIntervalMs / 10);
  }
  EXPECT_EQ(log_.appended() - before, 10U);
}

TEST_F(SubscriptionReplicatorTest, WhatHadToWaitIsWrittenWhenTheIntervalIsOver) {
  note({subscription("t", "A", 1)});
  note({subscription("t", "B", 2)});
  log_.commit_all();
  clock_.advance_ms(SubscriptionReplicator::kIntervalMs - 1);
  write_due();
  EXPECT_EQ(log_.pending(), 0U);
  EXPECT_EQ(known()->find("t")->sub_string, "A");
  clock_.advance_ms(1);
  write_due();
  log_.commit_all();
  EXPECT_EQ(known()->find("t")->sub_string, "B");
  EXPECT_EQ(known()->find("t")->sub_version, 2);
}

TEST_F(SubscriptionReplicatorTest, AClockThatIsSetBackHoldsNothingUp) {
  note({subscription("t", "A", 1)});
  log_.commit_all();
  clock_.advance_ms(-3600000);
  note({subscription("t", "B", 2)});
  log_.commit_all();
  EXPECT_EQ(known()->find("t")->sub_string, "B");
}

TEST_F(SubscriptionReplicatorTest, AGroupThatWentOfflineKeepsWhatIsKnown) {
  note({subscription("t", "A", 1)});
  note({subscription("t", "B", 2)});
  log_.commit_all();
  is_online_ = false;
  clock_.advance_ms(SubscriptionReplicator::kIntervalMs);
  write_due();
  EXPECT_EQ(log_.pending(), 0U);
  EXPECT_EQ(known()->find("t")->sub_string, "A");
}

TEST_F(SubscriptionReplicatorTest, ATopicThatIsNotListedAnyMoreGoes) {
  note({subscription("t", "*", 1), subscription("u", "*", 1)});
  log_.commit_all();
  clock_.advance_ms(SubscriptionReplicator::kIntervalMs);
  note({subscription("t", "*", 1)}, Heard::kPart);
  EXPECT_EQ(log_.pending(), 0U) << "other clients may have listed it";
  note({subscription("t", "*", 1)});
  log_.commit_all();
  EXPECT_EQ(known()->find("u"), nullptr);
  clock_.advance_ms(SubscriptionReplicator::kIntervalMs);
  note({});
  log_.commit_all();
  EXPECT_EQ(known(), nullptr);
}

// As after a restart of the leader: the instance that began first is back first.
TEST_F(SubscriptionReplicatorTest, OfEqualSubscriptionsTheNewestVersionStays) {
  note({subscription("t", "A", 300)});
  log_.commit_all();
  clock_.advance_ms(SubscriptionReplicator::kIntervalMs);
  note({subscription("t", "A", 200)});
  EXPECT_EQ(log_.pending(), 0U);
  note({subscription("t", "A", 400)});
  log_.commit_all();
  EXPECT_EQ(known()->find("t")->sub_version, 400);
}

// Else a filter of clients that are long gone would stay: their clock may have been ahead, or
// theirs was in another unit.
TEST_F(SubscriptionReplicatorTest, AnotherSubscriptionCountsWhateverItsVersion) {
  note({subscription("t", "A", 300)});
  log_.commit_all();
  clock_.advance_ms(SubscriptionReplicator::kIntervalMs);
  note({subscription("t", "B", 200)});
  log_.commit_all();
  EXPECT_EQ(*known()->find("t"), subscription("t", "B", 200));

  clock_.advance_ms(SubscriptionReplicator::kIntervalMs);
  note({subscription("t", "B", 1700000000000000000)});
  log_.commit_all();
  clock_.advance_ms(SubscriptionReplicator::kIntervalMs);
  note({subscription("t", "B", 1700000000000)});
  log_.commit_all();
  EXPECT_EQ(known()->find("t")->sub_version, 1700000000000);
}

TEST_F(SubscriptionReplicatorTest, AFollowerWritesNothingAndALeaderOnlyWhatItKnowsBetter) {
  note({subscription("t", "A", 200), subscription("u", "A", 200), subscription("v", "A", 200)});
  log_.commit_all();
  const std::size_t before = log_.appended();
  proposals_.end_term();
  keeper_.forget_all();
  clock_.advance_ms(SubscriptionReplicator::kIntervalMs);
  note({subscription("t", "B", 300), subscription("u", "B", 100)});
  write_due();
  EXPECT_EQ(log_.appended(), before);
  proposals_.begin_term(Term(2));
  keeper_.note("g", online_, Heard::kPart);
  log_.commit_all();
  EXPECT_EQ(*known(), subscriptions({subscription("t", "B", 300), subscription("u", "A", 200),
                                     subscription("v", "A", 200)}));
}

TEST_F(SubscriptionReplicatorTest, AWriteThatFailedIsTriedAgain) {
  note({subscription("t", "A", 1), subscription("u", "A", 1)});
  log_.commit_all();
  clock_.advance_ms(SubscriptionReplicator::kIntervalMs);
  note({subscription("t", "A", 1)});
  log_.fail_one();
  write_due();
  EXPECT_EQ(log_.pending(), 0U);
  clock_.advance_ms(SubscriptionReplicator::kIntervalMs);
  write_due();
  log_.commit_all();
  EXPECT_EQ(*known(), subscriptions({subscription("t", "A", 1)}));
}

TEST_F(SubscriptionReplicatorTest, AGroupThatDoesNotExistIsNotKept) {
  keeper_.note("h", online({subscription("t", "*", 1)}), Heard::kAll);
  EXPECT_EQ(log_.pending(), 0U);
  note({subscription("t", "A", 1)});
  note({subscription("t", "B", 2)});
  proposals_.delete_group("g", state::CleanOffsets::kNo, {});
  log_.commit_all();
  clock_.advance_ms(SubscriptionReplicator::kIntervalMs);
  write_due();
  EXPECT_EQ(log_.pending(), 0U);
  EXPECT_EQ(known(), nullptr);
}

TEST(SubscriptionVersion, IsComparedWithinOneUnit) {
  EXPECT_TRUE(at_least_as_new(1700000000001, 1700000000000));
  EXPECT_TRUE(at_least_as_new(7, 7));
  EXPECT_FALSE(at_least_as_new(6, 7));
  EXPECT_FALSE(at_least_as_new(1700000000000000000, 1700000000000)) << "ns and ms";
  EXPECT_TRUE(at_least_as_new(1700000000000, 0));
}

}  // namespace
}  // namespace gantry::broker
