// SPDX-License-Identifier: Apache-2.0
// Where topics begin in the log: kept from kTopicBeginsLevel on, and equal on every member.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "fakes.h"
#include "state/state_machine.h"
#include "tests/unit/state/stamp.h"

namespace gantry::state {
namespace {

using ::testing::HasSubstr;

class TopicBeginsTest : public ::testing::Test {
 protected:
  Result<void> apply(const EncodedCommand& command) {
    end_ += 100;
    return machine_.apply(end_, command.body);
  }
  void put(const std::string& name, int queues = 4) {
    ASSERT_TRUE(apply(put_topics_command(kStamp, std::vector{topic(name, queues)})));
  }
  void raise() { ASSERT_TRUE(apply(set_feature_level_command(kStamp, kTopicBeginsLevel))); }
  std::optional<LogPosition> begin(const std::string& name) const {
    return machine_.topics().begin(name);
  }

  StateMachine machine_;
  LogPosition end_;
};

TEST_F(TopicBeginsTest, ATopicBeginsWhereItWasMadeLast) {
  raise();
  put("t");  // ends at 200
  put("t", 8);
  EXPECT_EQ(begin("t"), LogPosition(200));
  ASSERT_TRUE(apply(delete_topics_command(kStamp, std::vector<std::string>{"t"})));
  EXPECT_EQ(begin("t"), std::nullopt);
  put("t");
  EXPECT_EQ(begin("t"), LogPosition(500));
}

TEST_F(TopicBeginsTest, TheEndsOfItsQueuesDoNotPassToTheNextTopicOfItsName) {
  ASSERT_TRUE(apply(set_feature_level_command(kStamp, kQueueEndsLevel)));
  put("t");
  const auto told =
      set_queue_ends_command(kStamp, std::vector<QueueEnd>{{"t", 3, QueueOffset(70)}}, end_);
  ASSERT_TRUE(apply(told));
  StateMachine loaded;
  ASSERT_TRUE(loaded.load_snapshot(machine_.serialize_snapshot()));
  EXPECT_EQ(loaded.topics().queue_ends("t"), (TopicTable::QueueEnds{{3, QueueOffset(70)}}));

  ASSERT_TRUE(apply(delete_topics_command(kStamp, std::vector<std::string>{"t"})));
  put("t");
  ASSERT_TRUE(apply(told));
  EXPECT_TRUE(machine_.topics().queue_ends("t").empty());
  EXPECT_FALSE(apply(
      set_queue_ends_command(kStamp, std::vector<QueueEnd>{{"t", 0, QueueOffset(-1)}}, end_)));
}

// Or a member of the release before would have other digests.
TEST_F(TopicBeginsTest, BelowTheLevelNothingIsKept) {
  put("t");
  EXPECT_EQ(begin("t"), std::nullopt);
  StateMachine loaded(kTopicBeginsLevel - 1);
  ASSERT_TRUE(loaded.load_snapshot(machine_.serialize_snapshot()));
  EXPECT_EQ(loaded.digest(), machine_.digest());
}

TEST_F(TopicBeginsTest, ATopicIsToldOnceWhereItBegins) {
  put("old");
  raise();
  put("new");  // ends at 300
  const std::vector<TopicBegin> told = {
      {"old", LogPosition(50)}, {"new", LogPosition(50)}, {"none", LogPosition(50)}};
  ASSERT_TRUE(apply(set_topic_begins_command(kStamp, told)));
  EXPECT_EQ(begin("old"), LogPosition(50));
  EXPECT_EQ(begin("new"), LogPosition(300));
  EXPECT_EQ(begin("none"), std::nullopt);
  for (const LogPosition wrong : {LogPosition(0), LogPosition(-1), LogPosition(1 << 20)}) {
    const auto applied =
        apply(set_topic_begins_command(kStamp, std::vector<TopicBegin>{{"old", wrong}}));
    ASSERT_FALSE(applied);
    EXPECT_THAT(applied.error().message, HasSubstr("old cannot begin at"));
  }
}

TEST_F(TopicBeginsTest, ASnapshotHasThem) {
  put("old");
  raise();
  put("new");
  StateMachine loaded;
  ASSERT_TRUE(loaded.load_snapshot(machine_.serialize_snapshot()));
  EXPECT_EQ(loaded.topics().begin("new"), LogPosition(300));
  EXPECT_EQ(loaded.topics().begin("old"), std::nullopt);
  EXPECT_EQ(loaded.digest(), machine_.digest());
}

// What comes at the positions that were lost is the topic's, too.
TEST_F(TopicBeginsTest, ALogThatEndsEarlierTakesTheBeginAlong) {
  raise();
  put("t");
  machine_.restart_at(LogPosition(150));
  EXPECT_EQ(begin("t"), LogPosition(150));
  StateMachine loaded;
  EXPECT_TRUE(loaded.load_snapshot(machine_.serialize_snapshot()));
}

}  // namespace
}  // namespace gantry::state
