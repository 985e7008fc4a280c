// SPDX-License-Identifier: Apache-2.0
// The events and states that a trace makes of a message's records and history rows.
#include "tests/unit/broker/diagnosis_rig.h"

namespace gantry::broker::test {
namespace {

using protocol::EventKind;
using ::testing::ElementsAre;
using ::testing::StartsWith;

class TimelineTest : public DiagnosisRig {
 protected:
  protocol::MessageTraces traces(const std::string& key) {
    return protocol::MessageTraces::from_json(rig_.call(Code::kTraceMessage, {{"key", key}}).body)
        .value();
  }
  std::vector<EventKind> events(const std::string& key) {
    std::vector<EventKind> kinds;
    const protocol::MessageTrace trace = traces(key).messages.at(0);
    for (const protocol::TraceEvent& one : trace.events) kinds.push_back(one.event);
    return kinds;
  }
  std::string state(const std::string& key) {
    const protocol::TraceState one = traces(key).messages.at(0).states.at(0);
    return std::string(name_of(one.state)) + ": " + one.detail;
  }
};

TEST_F(TimelineTest, FollowsAMessageToItsCommit) {
  join("a", {{"T", "*"}});
  put("k");
  EXPECT_EQ(state("k"), "waiting: 0 messages ahead");
  pull("a");
  EXPECT_EQ(state("k"), "in flight: pulled, but the committed offset is 0");
  commit(1);
  EXPECT_EQ(state("k"), "committed: ");
  EXPECT_THAT(events("k"),
              ElementsAre(EventKind::kStored, EventKind::kDelivered, EventKind::kCommitted));
}

TEST_F(TimelineTest, SaysThatAClientDropsOtherTags) {
  join("a", {{"T", "A"}});
  put("k", "B");
  pull("a");
  commit(1);
  EXPECT_EQ(state("k"), "committed: the client may have dropped it; tag 'B' is not in 'A'");
}

TEST_F(TimelineTest, NamesAFilterThatNoLongerApplies) {
  join("a", {{"T", "B"}});
  put("k", "B");
  pull("a", "A");
  EXPECT_EQ(traces("k").messages.at(0).events.at(1).detail, "by an earlier filter");
}

TEST_F(TimelineTest, DoesNotCallAFailedMessageCommitted) {
  join("a", {{"T", "*"}});
  const Sent retried = put("retried"), dead = put("dead");
  pull("a");
  send_back(retried);
  send_back(dead, -1);
  commit(2);
  EXPECT_THAT(state("retried"), StartsWith("retrying: retry in "));
  EXPECT_THAT(events("retried"),
              ElementsAre(EventKind::kStored, EventKind::kDelivered, EventKind::kFailed));
  EXPECT_EQ(state("dead"), "dead-lettered: in %DLQ%G");
}

TEST_F(TimelineTest, BlamesDifferentSubscriptionsOnlyForWhatAMemberWants) {
  const std::string members = "; a subscribes to 'A'; b subscribes to 'B'";
  join("a", {{"T", "A"}});
  join("b", {{"T", "B"}});
  put("skipped", "A");
  put("dropped", "B");
  put("unwanted", "C");
  EXPECT_EQ(state("skipped"), "subscriptions differ: it may be dropped or left waiting" + members);
  pull("a", "B");  // the group's filter is the newer one
  commit(3);
  put("consumed", "B");
  pull("b", "B", 3);
  commit(4);
  put("unrecorded", "A");
  commit(5);
  for (const bool has_deployment_ended : {false, true}) {
    if (has_deployment_ended) leave("a");
    EXPECT_EQ(state("skipped"), "subscriptions differ: it was dropped" + members);
    EXPECT_EQ(state("dropped"), "subscriptions differ: it was dropped" + members);
    EXPECT_EQ(state("unrecorded"), "subscriptions differ: it may have been dropped" + members);
    EXPECT_EQ(state("unwanted"), "filtered out: tag 'C' is not in 'B'");
    EXPECT_EQ(state("consumed"), "committed: ");
  }
  rig_.clock.move(std::chrono::seconds(1));
  put("later", "A");
  pull("b", "B", 5);
  commit(6);
  EXPECT_EQ(state("later"), "filtered out: tag 'A' is not in 'B'");
}

TEST_F(TimelineTest, DoesNotBlameALaterDisagreement) {
  join("a", {{"T", "A"}});
  put("k", "B");
  pull("a", "A");
  commit(1);
  rig_.clock.move(std::chrono::seconds(1));
  join("b", {{"T", "B"}});
  EXPECT_EQ(state("k"), "filtered out: by an earlier filter");
}

TEST_F(TimelineTest, SaysThatAQueuesOwnerMayNotReadTheTopic) {
  rig_.create_topic("U");
  join("b", {{"U", "*"}});
  join("a", {{"T", "*"}});
  join("b", {{"U", "*"}});
  put("k");
  EXPECT_EQ(state("k"),
            "subscriptions differ: it may be dropped or left waiting; a subscribes to '*'; b does "
            "not subscribe");
}

TEST_F(TimelineTest, SaysWhenItLeavesOutDeadLetterTopics) {
  put("k");
  for (int i = 0; i < 1000; ++i) rig_.create_topic("%DLQ%g" + std::to_string(i));
  const auto limit =
      ::testing::Contains("Only 1000 dead-letter topics were searched. Name the group.");
  EXPECT_THAT(traces("k").notes, ::testing::Not(limit));
  rig_.create_topic("%DLQ%last");
  EXPECT_THAT(traces("k").notes, limit);
  EXPECT_TRUE(traces("k").is_incomplete);
}

}  // namespace
}  // namespace gantry::broker::test
