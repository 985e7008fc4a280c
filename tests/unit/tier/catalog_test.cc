// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "state/commands.h"
#include "state/state_machine.h"

namespace gantry::state {
namespace {

class Catalog : public ::testing::Test {
 protected:
  using Kind = TierChange::Kind;
  Catalog() { change({Kind::kEnable, {"id"}, LogPosition(100)}); }

  void apply(const EncodedCommand& command) { ASSERT_TRUE(state.apply(end += 10, command.body)); }
  void change(const TierChange& tier_change) { apply(change_tier_command({}, tier_change)); }
  static Segment segment(const char* upload, std::int64_t from) {
    return {.upload = upload, .from = LogPosition(from), .to = LogPosition(from + 100), .parts = 1};
  }
  void add(const char* upload, std::int64_t from) {
    change({Kind::kOpen, {upload}});
    change({Kind::kAdd, {}, LogPosition(from), segment(upload, from)});
  }

  StateMachine state;
  const TierTable& tier = state.tier();
  LogPosition end{1000};
};

TEST_F(Catalog, TakesOnlyOpenUploadsThatContinueIt) {
  change({Kind::kOpen, {"late"}});
  change({Kind::kAbandon});
  change({Kind::kAdd, {}, LogPosition(100), segment("late", 100)});
  add("gap", 200);
  EXPECT_TRUE(tier.segments().empty());
  add("first", 100);
  add("twice", 100);
  ASSERT_EQ(tier.segments().size(), 1U);
  EXPECT_EQ(tier.offloaded_end().v, 200);
  change({Kind::kAbandon});
  EXPECT_EQ(tier.garbage().size(), 3U);
}

TEST_F(Catalog, NoTrimPassesTheOffloadedEnd) {
  add("first", 100);
  apply(trim_log_command({}, LogPosition(300)));
  EXPECT_EQ(state.trim_position().v, 0);
  apply(trim_log_command({}, LogPosition(200)));
  EXPECT_EQ(state.trim_position().v, 200);
  EXPECT_EQ(state.retained_from().v, 100);
  change({Kind::kDisable});
  EXPECT_TRUE(tier.is_enabled());
}

TEST_F(Catalog, ARewriteOfAReplacedSegmentHasNoEffect) {
  add("old", 100);
  for (const char* upload : {"new", "stale"}) {
    change({Kind::kOpen, {upload}});
    change({Kind::kReplace, {"old"}, {}, segment(upload, 100)});
  }
  EXPECT_EQ(tier.segment_at(LogPosition(199))->upload, "new");
  EXPECT_EQ(tier.segment_at(LogPosition(200)), nullptr);
  ASSERT_EQ(tier.garbage().size(), 1U);
  EXPECT_EQ(tier.garbage()[0].upload, "old");
}

TEST_F(Catalog, AShorterLogIsOffloadedAgain) {
  add("kept", 100);
  add("void", 200);
  state.restart_at(LogPosition(250));
  EXPECT_EQ(tier.offloaded_end().v, 200);
  EXPECT_EQ(tier.open_uploads(), std::set<std::string>{"void"});
}

TEST_F(Catalog, SurvivesASnapshotWithTopicStarts) {
  apply(set_feature_level_command({}, kTieringLevel));
  protocol::TopicConfig topic;
  topic.topic_name = "T";
  apply(put_topics_command({}, {&topic, 1}));
  const LogPosition start = end + 5;
  apply(set_topic_starts_command(
      {}, {{"T", {LogPosition(5), {{1, QueueOffset(99)}}}}}));  // of an earlier topic
  apply(set_topic_starts_command({}, {{"T", {start, {{1, QueueOffset(7)}}}}}));
  apply(set_topic_starts_command({}, {{"T", {start - 1, {{1, QueueOffset(3)}}}}}));
  add("first", 100);
  add("second", 200);
  change({.kind = Kind::kMarkDirty, .names = {"second"}, .passed_ms = 9});
  change({Kind::kReplace, {"first"}});
  change({Kind::kOpen, {"open"}});

  StateMachine copy;
  ASSERT_TRUE(copy.load_snapshot(state.serialize_snapshot()));
  EXPECT_EQ(copy.digest(), state.digest());
  EXPECT_EQ(copy.topics().start("T")->offset(1).v, 7);
  EXPECT_EQ(copy.topics().retained_from("T"), start);
  EXPECT_EQ(copy.tier().segments().at(0).dirty_since_ms, 9);
  EXPECT_EQ(copy.tier().garbage().size() + copy.tier().open_uploads().size(), 2U);
}

}  // namespace
}  // namespace gantry::state
