// SPDX-License-Identifier: Apache-2.0
// What the tables take, and what the leader refuses when they have used up their shares.
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "fakes.h"
#include "memory/memory_budget.h"
#include "random_log.h"
#include "state/footprint.h"
#include "state/proposals.h"

namespace gantry::state {
namespace {

class RoomTest : public ::testing::Test {
 protected:
  RoomTest() { proposals_.begin_term(Term(5)); }

  // Refusals come at once, and everything else when the log commits.
  template <class Propose>
  bool is_refused(Propose&& propose) {
    const auto refused = std::make_shared<bool>(false);
    propose([refused](const Result<void>& done) {
      *refused = !done && memory::is_refusal(done.error());
    });
    return *refused;
  }
  bool refuses(protocol::TopicConfig config) {
    return is_refused([&](auto done) { proposals_.put_topics({config}, std::move(done)); });
  }
  OffsetManager::CommitResult commit(const char* group, std::int64_t offset) {
    return offsets_.commit(group, "t", 0, QueueOffset(offset));
  }

  StateMachine machine_;
  FakeCommandLog log_{machine_};
  FakeClock clock_;
  OffsetManager offsets_{machine_, log_, clock_};
  Proposals proposals_{machine_, log_, offsets_, clock_};
};

// A snapshot is loaded into empty tables, so its sums have seen no removal.
TEST(FootprintTest, SumsAreThoseOfWhatIsLeftAfterAnyLog) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    StateMachine lived, loaded;
    for (const RandomRecord& record : RandomLog(seed).make(160)) record.apply_to(lived);
    ASSERT_TRUE(loaded.load_snapshot(lived.serialize_snapshot()));
    EXPECT_EQ(lived.topics().bytes(), loaded.topics().bytes()) << "seed " << seed;
    EXPECT_EQ(lived.groups().bytes(), loaded.groups().bytes()) << "seed " << seed;
    EXPECT_EQ(lived.groups().forbidden_bytes(), loaded.groups().forbidden_bytes()) << seed;
    EXPECT_EQ(lived.subscriptions().bytes(), loaded.subscriptions().bytes()) << "seed " << seed;
    EXPECT_EQ(lived.offsets().tree().load(), loaded.offsets().tree().load()) << "seed " << seed;
  }
}

TEST_F(RoomTest, TopicsOnTheirWayCountAndAFailedOneMakesRoom) {
  proposals_.limit({.topics = 2 * footprint(topic("a"))});
  EXPECT_FALSE(refuses(topic("a")));
  EXPECT_FALSE(refuses(topic("b")));
  EXPECT_TRUE(refuses(topic("c")));
  EXPECT_EQ(proposals_.find_topic("c"), nullptr);
  log_.fail_one();
  EXPECT_FALSE(refuses(topic("c")));
}

TEST_F(RoomTest, AFullTableRefusesOnlyGrowth) {
  proposals_.put_topics({topic("a", 4)}, {});
  log_.commit_all();
  proposals_.limit({.topics = 1});
  EXPECT_TRUE(refuses(topic("a", 5)));
  EXPECT_FALSE(refuses(topic("a", 3)));
  proposals_.put_topics({topic("own")}, {}, Proposals::For::kBroker);
  EXPECT_NE(proposals_.find_topic("own"), nullptr);
}

TEST_F(RoomTest, QueuesThatTopicsHaveLostStillCount) {
  std::size_t stored = 0;
  proposals_.limit({.topics = 100 * kQueueBytes, .stored_queues = [&] { return stored; }});
  EXPECT_FALSE(refuses(topic("a", 1)));
  stored = 100;
  EXPECT_TRUE(refuses(topic("b", 1)));
}

TEST_F(RoomTest, AnOffsetCountsOnceWhereverItIs) {
  using enum OffsetManager::CommitResult;
  offsets_.limit({.bytes = 2 * load_of("a", "t", 1).bytes});
  EXPECT_EQ(commit("a", 1), kStored);
  offsets_.flush({});
  EXPECT_EQ(commit("a", 2), kStored);
  log_.commit_all();
  EXPECT_EQ(commit("b", 1), kStored) << "the first is in the table, and newer in the leader's view";
  EXPECT_EQ(commit("c", 1), kNoCapacity);
  EXPECT_EQ(commit("b", 2), kStored);
  offsets_.remove("b", "", {});
  log_.commit_all();
  EXPECT_EQ(commit("c", 1), kStored);
}

TEST_F(RoomTest, ClonesOnTheirWayCount) {
  offsets_.limit({.bytes = 2 * load_of("a", "t", 1).bytes});
  commit("a", 1);
  const auto refuses_clone = [&](const char* to) {
    return is_refused([&](auto done) { offsets_.clone("a", to, "", std::move(done)); });
  };
  EXPECT_FALSE(refuses_clone("b"));
  EXPECT_TRUE(refuses_clone("c"));
  log_.commit_all();
  EXPECT_FALSE(refuses_clone("b")) << "it replaces what is there";
}

TEST_F(RoomTest, OffsetsOfLiteTopicsHaveTheirOwnLimit) {
  offsets_.limit({.bytes = 0, .of_lites = 1});
  const std::string first = protocol::lite_queue("t", "a");
  ASSERT_TRUE(offsets_.admit("g", first, 0));
  offsets_.reset({{"g", first, 0, QueueOffset(0)}}, PendingReset::kNo, {});
  EXPECT_FALSE(offsets_.admit("g", protocol::lite_queue("t", "b"), 0));
}

TEST_F(RoomTest, AccessCanBeTakenAwayWhenThereIsNoRoom) {
  access::Rule rule{.resource = *access::Resource::parse("Topic:a"), .sources = {}};
  proposals_.set_feature_level(kUsersLevel, {});
  proposals_.change_user({.name = "u", .password = "old", .is_new = true}, {});
  proposals_.change_rules({.user = "u", .put = {rule}}, {});
  log_.commit_all();
  proposals_.limit({.settings = machine_.users().bytes()});
  const auto refuses_rule = [&] {
    return is_refused(
        [&](auto done) { proposals_.change_rules({.user = "u", .put = {rule}}, std::move(done)); });
  };
  rule.allows = false;
  EXPECT_FALSE(refuses_rule());
  rule.resource.name = "b";
  EXPECT_TRUE(refuses_rule());
  EXPECT_FALSE(is_refused([&](auto done) {
    proposals_.change_user({.name = "u", .password = "new", .enabled = false}, std::move(done));
  }));
  proposals_.delete_user("u", {});
  log_.commit_all();
  EXPECT_EQ(machine_.users().bytes(), 0U);
}

}  // namespace
}  // namespace gantry::state
