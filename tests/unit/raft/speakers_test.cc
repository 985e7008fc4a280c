// SPDX-License-Identifier: Apache-2.0
// Who is listened to: nothing that a stranger says changes a member, whatever the numbers are.
#include <gtest/gtest.h>

#include <limits>

#include "raft/core.h"
#include "tests/unit/raft/samples.h"

namespace gantry::raft {
namespace {

constexpr std::int64_t kHuge = std::numeric_limits<std::int64_t>::max();

Membership members_named(std::initializer_list<const char*> ids) {
  Membership m;
  for (const char* id : ids) m.put({id, std::string("host:") + id, m.free_number(), true});
  return m;
}

struct NoBounds final : RecordBounds {
  std::optional<LogPosition> bound(LogPosition, std::int64_t) override { return std::nullopt; }
};

std::vector<decltype(Message::body)> every_kind(std::int64_t number) {
  const LogEnd end{Term(number), at(number)};
  const Membership theirs = members_named({"x", "1"});
  Append append;
  append.from = append.to = append.commit = append.leader_end = at(number);
  append.memberships = {{at(number), at(number), theirs}};
  InstallSnapshot install;
  install.begin = install.position = install.leader_end = at(number);
  install.epochs = {{Term(number), at(0), false}};
  install.membership = {at(0), at(0), theirs};
  const SnapshotId snapshot{at(number), 1, 0};
  return {VoteRequest{true, false, end, end},
          VoteRequest{false, true, end, end},
          VoteAnswer{false, false, false, end, end},
          VoteAnswer{true, true, false, end, end},
          append,
          AppendAnswer{at(number), at(number), at(number)},
          AppendRefusal{at(number), at(number), at(number), {}},
          install,
          InstallAnswer{at(number)},
          TimeoutNow{},
          StaleTerm{},
          SnapshotPiece{snapshot, 0},
          SnapshotAnswer{snapshot, 1, true}};
}

class SpeakersTest : public ::testing::Test {
 protected:
  Core core_of(const Membership& membership) {
    InitialLog log;
    log.hard.term = Term(2);
    log.end = log.durable = at(200);
    log.committed = at(50);
    log.epochs = EpochTable({{Term(1), at(0), false}, {Term(2), at(100), false}});
    log.memberships.reset({{}, {}, membership});
    Options options;
    options.self = "1";
    return {options, std::move(log), bounds_};
  }
  static void lead(Core& core) {
    core.campaign();
    if (core.take_output().start_term) core.on_term_started(at(200), at(210), CommitMode::kWritten);
    core.take_output();
  }
  static void expect_no_effect(Core& core, const MemberId& from, std::int64_t term) {
    const HardState hard = core.hard_state();
    const Role role = core.role();
    for (const std::int64_t number : {std::int64_t{0}, std::int64_t{300}, kHuge}) {
      for (const auto& body : every_kind(number)) {
        core.step({from, "1", Term(term), 1, 0, body});
        const Output output = core.take_output();
        const std::string what = "kind " + std::to_string(body.index());
        EXPECT_FALSE(output.save || output.truncate || output.install || output.accept) << what;
        EXPECT_FALSE(output.role_changed || output.commit_advanced || output.fault) << what;
        EXPECT_TRUE(output.messages.empty()) << what;
      }
    }
    EXPECT_EQ(core.hard_state(), hard);
    EXPECT_EQ(core.role(), role);
    EXPECT_EQ(core.end(), at(role == Role::kLeader ? 210 : 200));
  }
  NoBounds bounds_;
};

TEST_F(SpeakersTest, AStrangerChangesNothing) {
  Core alone = core_of(members_named({"1"}));
  lead(alone);
  ASSERT_TRUE(alone.leading());
  Core follower = core_of(members_named({"1", "2", "3"}));
  Core joining = core_of({});
  for (const std::int64_t term : {std::int64_t{2}, std::int64_t{3}, kHuge}) {
    expect_no_effect(alone, "x", term);
    expect_no_effect(follower, "x", term);
    expect_no_effect(joining, "x", term);
  }
}

TEST_F(SpeakersTest, ATermThatCannotBeChangesNothing) {
  Core follower = core_of(members_named({"1", "2", "3"}));
  expect_no_effect(follower, "2", kHuge);
  expect_no_effect(follower, "2", 1LL << 40);
  // As many elections as somebody may have missed.
  follower.step({"2", "1", Term(1'000'000), 1, 0, StaleTerm{}});
  EXPECT_EQ(follower.term(), Term(1'000'000));
}

TEST_F(SpeakersTest, AnAnswerBeyondTheLogNeitherCountsNorEndsTheLeader) {
  Core core = core_of(members_named({"1", "2"}));
  core.campaign();
  const Term term = core.term() + 1;
  for (const bool pre : {true, false}) {
    core.step({"2", "1", term, 1, 0, VoteAnswer{.pre = pre, .granted = true}});
  }
  ASSERT_TRUE(core.leading());
  const LogPosition committed = core.committed(), end = core.end() + 10;
  core.on_term_started(core.end(), end, CommitMode::kWritten);
  core.on_written(end);
  const LogPosition far(1LL << 59);
  core.step({"2", "1", term, 1, 0, AppendAnswer{.matched = far, .written = far, .durable = far}});
  EXPECT_EQ(core.take_output().fault, std::nullopt);
  EXPECT_EQ(core.committed(), committed);
  EXPECT_TRUE(core.leading());
}

TEST_F(SpeakersTest, AMemberThatMissedAChangeLearnsOfItFromAMember) {
  const Message beat{"4", "1", Term(3), 1, 0, Append{}};
  Core core = core_of(members_named({"1", "2", "3"}));
  // 4 says so itself, and 2 of a group without this member.
  core.set_introductions(
      {{"4", members_named({"1", "2", "4"}), false}, {"2", members_named({"2", "4"}), false}});
  core.step(beat);
  EXPECT_EQ(core.leader(), "");
  // 5 is known by 4 only, which is known by 2.
  core.set_introductions({{"5", members_named({"1", "5"}), false},
                          {"4", members_named({"1", "4", "5"}), false},
                          {"2", members_named({"1", "2", "4"}), false}});
  EXPECT_TRUE(core.check({"5", "1", Term(3), 1, 0, StaleTerm{}}));
  core.step(beat);
  EXPECT_EQ(core.leader(), "4");
  // Whoever leads is heard when those who knew it are gone.
  core.set_introductions({});
  EXPECT_TRUE(core.check(beat));
  EXPECT_FALSE(core.check({"5", "1", Term(3), 1, 0, StaleTerm{}}));
}

TEST_F(SpeakersTest, WhoIsTrustedStandsForAMember) {
  Core core = core_of(members_named({"1", "2", "3"}));
  core.set_introductions(
      {{"4", members_named({"1", "4"}), true}, {"5", members_named({"5"}), true}});
  EXPECT_TRUE(core.check({"4", "1", Term(3), 1, 0, StaleTerm{}}));
  EXPECT_FALSE(core.check({"5", "1", Term(3), 1, 0, StaleTerm{}})) << "of another group";
}

// It may have the longest log, so that nobody else can be elected.
TEST_F(SpeakersTest, AMemberWhoseRemovalIsNotCommittedIsHeardByOneThatNeverKnewIt) {
  const Message request{"4", "1", Term(3), 1, 0, VoteRequest{}};
  Core core = core_of(members_named({"1", "2", "3"}));
  core.set_introductions({{"4", members_named({"1", "2", "3"}), false}});
  EXPECT_FALSE(core.check(request)) << "anybody can say so";
  core.set_introductions({{"4", members_named({"1", "2", "3"}), true}});
  EXPECT_TRUE(core.check(request));
}

TEST_F(SpeakersTest, AStoreWithoutAGroupIsInvitedByItsUuid) {
  Core core = core_of({});
  core.set_introductions({{"4", members_named({"4", "5"}), true}});
  EXPECT_FALSE(core.check({"4", "1", Term(3), 1, 0, Append{}})) << "of another group";
  core.set_introductions({{"4", members_named({"4", "1"}), false}});
  EXPECT_FALSE(core.check({"4", "1", Term(3), 1, 0, Append{}})) << "anybody can say so";
  // 4 is where it was told to ask, and leads nothing itself.
  core.set_introductions(
      {{"4", members_named({"4", "5", "1"}), true}, {"5", members_named({"5"}), false}});
  expect_no_effect(core, "5", 1LL << 40);
  core.step({"5", "1", Term(1'000'000), 1, 0, Append{}});
  EXPECT_EQ(core.leader(), "5");
}

}  // namespace
}  // namespace gantry::raft
