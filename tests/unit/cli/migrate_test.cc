// SPDX-License-Identifier: Apache-2.0
// The decisions of a live migration.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cli/migrate/arrivals.h"
#include "cli/migrate/old_queues.h"
#include "cli/migrate/target_settings.h"

namespace gantry::cli {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Optional;
using ::testing::Pair;

TEST(MigrateIgnore, ANameWithItsSubjectMeansOnlyThat) {
  const IgnoredNames ignored{{"group:orders", "unread"}};
  EXPECT_TRUE(ignored.has(NameKind::kGroup, "orders"));
  EXPECT_FALSE(ignored.has(NameKind::kTopic, "orders"));
  EXPECT_TRUE(ignored.has(NameKind::kHolding, "unread"));
  EXPECT_FALSE(IgnoredNames{{"group:"}}.has(NameKind::kGroup, "")) << "an empty shell variable";
}

TEST(MigrateIgnore, ANameOfTwoSubjectsIsRefused) {
  const auto exists = [](NameKind subject, const std::string& name) {
    return name == "orders" && (subject == NameKind::kTopic || subject == NameKind::kGroup);
  };
  const auto bare = IgnoredNames{{"orders"}}.check_unambiguous(exists);
  ASSERT_FALSE(bare);
  EXPECT_THAT(bare.error().message, HasSubstr("--ignore topic:orders or --ignore group:orders"));
  const IgnoredNames precise{{"group:orders", "user:orders", "oders"}};
  EXPECT_TRUE(precise.check_unambiguous(exists));
  EXPECT_THAT(precise.unknown(exists), ElementsAre("user:orders", "oders"));
}

TEST(MigrateArrival, EveryMemberIsConnectedAndEveryQueueIsRead) {
  GroupAtTarget group{.set = "new", .topic = "T", .is_online = true, .members = 2};
  group.readers = {1, 1};
  EXPECT_EQ(absence_of(group), std::nullopt);
  group.backlog = 5;
  EXPECT_THAT(absence_of(group), Optional(HasSubstr("none of the 5"))) << "its pulls may fail";
  group.readers = {2, 0};
  EXPECT_THAT(absence_of(group), Optional(HasSubstr("no consumer reads 1 of the 2 queues")));
  group.unconnected = {"10.0.0.1@7"};
  EXPECT_THAT(absence_of(group), Optional(std::string("10.0.0.1@7 is not connected to new")));
  group.unconnected = {"host@7@0@1a2b"};
  EXPECT_THAT(absence_of(group), Optional(HasSubstr("--enable-proxy")));
}

TEST(MigrateArrival, EveryBroadcastingMemberReadsEveryQueueAndKnowsItsOffset) {
  GroupAtTarget group{
      .set = "new", .topic = "T", .is_online = true, .broadcasts = true, .members = 2};
  group.readers = {2, 1};
  EXPECT_THAT(absence_of(group), Optional(HasSubstr("not every consumer reads 1")));
  group.readers = {2, 2};
  EXPECT_EQ(absence_of(group), std::nullopt);
  group.without_offsets = {"cache@1"};
  EXPECT_THAT(absence_of(group), Optional(HasSubstr("cache@1 has stored no offset")));
}

TEST(MigrateArrival, AGroupThatCannotBeSeenMustHaveConsumed) {
  GroupAtTarget group{.set = "new", .topic = "T"};
  EXPECT_EQ(absence_of(group), std::nullopt) << "it has missed nothing";
  group.backlog = 3;
  EXPECT_THAT(absence_of(group), Optional(HasSubstr("none of the 3 messages")));
  group.has_consumed = true;
  EXPECT_EQ(absence_of(group), std::nullopt);
}

TEST(MigrateArrival, GrpcClientsAreKnownByTheirIds) {
  for (const char* id : {"shop-1@7@0@1a2b3c", "shop-1@7#0"}) EXPECT_TRUE(is_grpc_client(id)) << id;
  for (const char* id : {"10.0.0.1@7", "10.0.0.1@7#123456", "fd00::1@7#1", "10.0.0.1@DEFAULT",
                         "10.0.0.1@7#123@STREAM", "10.0.0.1@7@STREAM", "", "@"})
    EXPECT_FALSE(is_grpc_client(id)) << id;
}

TEST(MigrateDrain, ATopicStaysOpenWhileAMessageCanStillReachAConsumerThere) {
  using enum Holding::Kind;
  using enum Holding::Obstacle;
  const auto drain = [](const Holding& holding, const IgnoredNames& ignored = {}) {
    return drain_of("T", {.items = {holding}}, {}, ignored);
  };
  EXPECT_EQ(drain({kLag, 1, "other", "G"}), Drain::kDone);
  EXPECT_EQ(drain({kRetries, 1, "%RETRY%G", "G"}), Drain::kDone);
  EXPECT_EQ(drain({kDeadLetters, 1, "%DLQ%G"}), Drain::kDone);
  EXPECT_EQ(drain({kLag, 1, "T", "G"}), Drain::kSoon);
  EXPECT_EQ(drain({kLag, 1, "T", "G"}, {{"G"}}), Drain::kSoon) << "the group still consumes";
  EXPECT_EQ(drain({kRetries, 1, "%RETRY%G_T", "G"}), Drain::kSoon);
  EXPECT_EQ(drain({kUnacknowledged, 1, "T", "G"}), Drain::kSoon);
  EXPECT_EQ(drain({kPopRecords, 1}), Drain::kSoon);
  EXPECT_EQ(drain({kLag, 1, "T", "G", kOffline}), Drain::kSlow);
  EXPECT_EQ(drain({kLag, 1, "T", "G", kOffline}, {{"group:G"}}), Drain::kDone);
  EXPECT_EQ(drain({kTimers, 1, "T"}, {{"timers"}}), Drain::kSlow);
  EXPECT_EQ(drain({kBroadcast, 1, "T", "G"}), Drain::kSlow);
  EXPECT_EQ(drain({kBroadcast, 1, "T", "G"}, {{"kind:broadcast"}}), Drain::kDone);
  EXPECT_NE(drain({kStopped, 1, "", "G"}), Drain::kDone) << "it may read any topic";
  EXPECT_EQ(drain({kUncounted, 1, "timerRocksDBEnable"}), Drain::kSlow);
  EXPECT_EQ(drain_of("T", {}, {.names = {"T"}}, {}), Drain::kSlow);
  EXPECT_EQ(drain_of("T", {}, {.names = {}, .is_complete = false}, {}), Drain::kSlow);
}

TEST(MigrateDrain, NoBlockOfQueuesIsOnlyOld) {
  for (const std::int32_t old_queues : {1, 4, 8, 16}) {
    for (std::size_t consumers = 2; consumers <= 8; ++consumers) {
      const std::int32_t all = old_queues + queues_beside_old_ones(old_queues, consumers);
      EXPECT_GE(all / static_cast<std::int32_t>(consumers), 2 * old_queues);
    }
  }
  EXPECT_EQ(queues_beside_old_ones(1000, 50), 1000);
}

TEST(MigrateStatus, OnlyHoldingsThatWaitingNeverClearsHaveARemedy) {
  using enum Holding::Kind;
  using enum Holding::Obstacle;
  for (const auto kind :
       {kLag, kRetries, kDelayed, kTimers, kUnacknowledged, kPopRecords, kTransactions})
    EXPECT_THAT((Holding{kind, 1, "T", "G"}.remedy(false)), IsEmpty());
  for (const auto kind : {kWritableNowhere, kUnread, kRetries, kDeadLetters})
    EXPECT_THAT((Holding{kind, 1, "%DLQ%G"}.remedy(false)), HasSubstr("--ignore topic:%DLQ%G"));
  for (const auto obstacle : {kOffline, kUnsubscribed})
    EXPECT_THAT((Holding{kLag, 1, "T", "G", obstacle}.remedy(false)),
                HasSubstr("--ignore group:G"));
  EXPECT_THAT((Holding{kLag, 1, "T", "G", kUnreadable}.remedy(true)), HasSubstr("migrate back"));
}

client::Settings to_match(std::string_view source, std::string_view target) {
  return settings_to_match({config::parse_properties(source).value()},
                           {config::parse_properties(target).value()});
}

TEST(MigrateSettings, RetentionAndSizesMustNotShrink) {
  EXPECT_THAT(to_match("fileReservedTime=168\nmaxMessageSize=+8388608",
                       "fileReservedTime=72\nmaxMessageSize=4194304"),
              ElementsAre(Pair("fileReservedTime", "168"), Pair("maxMessageSize", "+8388608")));
  EXPECT_THAT(to_match("fileReservedTime=48", "fileReservedTime=72"), IsEmpty());
  EXPECT_THAT(to_match("messageDelayLevel=1s 60s", "messageDelayLevel=1s 1m"), IsEmpty());
}

TEST(MigrateSettings, AccessControlIsNeitherWeakerNorStricter) {
  for (const std::string on : {"true", "TRUE", "True"}) {
    EXPECT_THAT(to_match("authenticationEnabled=" + on, ""),
                ElementsAre(Pair("authenticationEnabled", "true")));
    EXPECT_EQ(to_match("aclEnable=" + on, "").size(), 2U);
  }
  EXPECT_THAT(to_match("authenticationEnabled=yes", ""), IsEmpty()) << "Java reads it as false";
  const std::string closed = "authenticationEnabled=true\n";
  EXPECT_THAT(to_match("", closed), ElementsAre(Pair("anonymousAllowed", "true")));
  EXPECT_THAT(to_match(closed, closed + "authorizationEnabled=true"),
              ElementsAre(Pair("authorizationEnabled", "false")));
  EXPECT_THAT(to_match(closed, closed + "authenticationWhitelist=11"),
              ElementsAre(Pair("authenticationWhitelist", "")));
  EXPECT_THAT(
      to_match(closed + "authenticationWhitelist=34, 11", closed + "authenticationWhitelist=11,34"),
      IsEmpty());
}

}  // namespace
}  // namespace gantry::cli
