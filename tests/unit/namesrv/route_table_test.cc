// SPDX-License-Identifier: Apache-2.0
// Registrations: who may say what, and what stays.
#include "namesrv/route/route_table.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "registration.h"

namespace gantry::namesrv {
namespace {

using protocol::QueueData;
using test::BrokerSpec;
using test::register_broker;
using test::version;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Pair;

class RouteTableTest : public ::testing::Test {
 protected:
  std::map<std::int64_t, std::string> addrs(std::string_view broker = "broker-a") const {
    return table.member_group("", broker).broker_addrs;
  }
  std::int32_t perm(std::string_view topic, std::string_view broker = "broker-a") const {
    const auto route = table.route(topic);
    if (!route) return -1;
    for (const auto& queues : route->queue_datas) {
      if (queues.broker_name == broker) return queues.perm;
    }
    return -1;
  }
  void reset(RouteTableOptions options) { table.set_options(options); }

  RouteTable table{RouteTableOptions{}};
};

BrokerSpec with_many_topics(const std::string& prefix, std::int64_t counter) {
  BrokerSpec spec{.version = version(counter), .topics = {}};
  for (int i = 0; i < 2 * RouteTable::kTopicsAtOnce + 1; ++i) {
    spec.topics.push_back({prefix + std::to_string(i)});
  }
  return spec;
}

TEST_F(RouteTableTest, ManyTopicsComeAndGoInParts) {
  reset({.delete_topic_with_broker_registration = true});
  register_broker(table,
                  {.name = "broker-b", .addr = "b:1", .topics = {{"old7"}, {"own"}}, .channel = 2});
  std::int64_t counter = 0;
  for (const std::string prefix : {"old", "new"}) {
    const BrokerSpec spec = with_many_topics(prefix, ++counter);
    const auto body = test::body_of(spec);
    auto result = table.register_broker(test::header_of(spec), body, spec.channel, 0);
    EXPECT_EQ(perm(prefix + "999"), -1) << "the last one by name";
    table.delete_topic("old1");
    while (result.topics_left) table.take_more_topics(result);
    EXPECT_EQ(perm(prefix + "999"), 6);
  }
  EXPECT_EQ(table.stats().topics, 2U * RouteTable::kTopicsAtOnce + 3);
  EXPECT_EQ(perm("old7"), -1);
  table.channel_closed(1);
  EXPECT_THAT(table.all_topics()->topics, ElementsAre("old7", "own"));
}

TEST_F(RouteTableTest, ABrokerThatLeavesBetweenTwoPartsLeavesNoTopics) {
  const BrokerSpec spec = with_many_topics("T", 1);
  const auto body = test::body_of(spec);
  auto result = table.register_broker(test::header_of(spec), body, spec.channel, 0);
  table.channel_closed(spec.channel);
  table.take_more_topics(result);
  EXPECT_FALSE(result.topics_left);
  EXPECT_EQ(table.stats().topic_bytes, 0U);
}

TEST_F(RouteTableTest, FirstRegistrationOfAMasterBringsItsTopics) {
  const auto result = register_broker(table, {});
  EXPECT_EQ(result.outcome, RegisterOutcome::kAccepted);
  EXPECT_FALSE(result.master_addr);
  const auto route = table.route("T");
  ASSERT_TRUE(route);
  EXPECT_THAT(route->queue_datas, ElementsAre(QueueData{"broker-a", 4, 4, 6, 0}));
  ASSERT_EQ(route->broker_datas.size(), 1U);
  EXPECT_EQ(route->broker_datas[0].cluster, "DefaultCluster");
  EXPECT_THAT(route->broker_datas[0].broker_addrs, ElementsAre(Pair(0, "10.0.0.1:10911")));
  EXPECT_FALSE(table.route("unknown"));
}

TEST_F(RouteTableTest, WithoutRoomNewTopicsAreLeftOutAndKnownOnesChange) {
  register_broker(table, {});
  reset({.topic_bytes_max = table.stats().topic_bytes});
  const auto result = register_broker(table, {.version = version(2), .topics = {{"A"}, {"T", 4}}});
  EXPECT_EQ(result.outcome, RegisterOutcome::kAccepted);
  EXPECT_TRUE(result.no_capacity);
  EXPECT_EQ(perm("A"), -1);
  EXPECT_EQ(perm("T"), 4);
  table.delete_topic("TBW102");
  EXPECT_FALSE(
      register_broker(table, {.version = version(2), .topics = {{"A"}, {"T"}}}).no_capacity);
  EXPECT_EQ(perm("A"), 6) << "it comes with the next registration, also of the same version";
}

TEST_F(RouteTableTest, BrokersThatGoGiveAllRoomBack) {
  register_broker(table, {});
  register_broker(table, {.name = "broker-b", .addr = "10.0.0.2:10911", .channel = 2});
  table.channel_closed(1);
  EXPECT_GT(table.stats().topic_bytes, 0U);
  table.channel_closed(2);
  EXPECT_EQ(table.stats().topic_bytes, 0U);
}

TEST_F(RouteTableTest, WithoutRoomAKnownFollowerStillBecomesTheMaster) {
  register_broker(table, {.id = 1});
  reset({.broker_bytes_max = 1});
  EXPECT_EQ(register_broker(table, {.id = 2, .addr = "10.0.0.2:10911", .channel = 2}).outcome,
            RegisterOutcome::kNoCapacity);
  EXPECT_EQ(register_broker(table, {}).outcome, RegisterOutcome::kAccepted);
  EXPECT_THAT(addrs(), ElementsAre(Pair(0, "10.0.0.1:10911")));
}

TEST_F(RouteTableTest, TwoBrokersOfOneNameAreNoticedWhenTheyGoOn) {
  const BrokerSpec one, other{.addr = "10.0.0.2:10911", .channel = 2};
  EXPECT_FALSE(register_broker(table, one, 0).rival);
  EXPECT_FALSE(register_broker(table, other, 10'000).rival) << "it may have moved";
  EXPECT_FALSE(register_broker(table, one, 30'000).rival);
  EXPECT_EQ(table.stats().contested_places, 0U);
  EXPECT_EQ(register_broker(table, other, 40'000).rival, one.addr);
  for (const std::int64_t now_ms : {60'000, 90'000}) {
    EXPECT_EQ(register_broker(table, one, now_ms).outcome, RegisterOutcome::kAccepted);
    EXPECT_EQ(register_broker(table, other, now_ms).rival, one.addr);
    EXPECT_THAT(addrs(), ElementsAre(Pair(0, one.addr)));
  }
  EXPECT_EQ(table.stats().contested_places, 1U);
  table.expire(90'000 + RivalClaims::kForgottenMs + 1);
  EXPECT_EQ(table.stats().contested_places, 0U);
}

// The broker at 10.0.0.HOST, over the connection HOST.
BrokerSpec member(ChannelId host, std::int64_t id, std::int64_t term,
                  const std::string& store_ids) {
  return {.id = id,
          .addr = "10.0.0." + std::to_string(host) + ":10911",
          .version = version(1, term),
          .topics = {{"TBW102"}, {"of-" + store_ids}},
          .channel = host,
          .store_ids = store_ids};
}

TEST_F(RouteTableTest, AnotherStoreGetsNoRouteWhateverItsTermRoleOrCluster) {
  const BrokerSpec holder = member(1, 0, 5, "a;b");
  register_broker(table, holder);
  BrokerSpec elsewhere = member(2, 0, 5, "x");
  elsewhere.cluster = "OtherCluster";
  for (const BrokerSpec& rival : {member(2, 0, 1, "x"), member(2, 0, 5, "x"), member(2, 0, 9, "x"),
                                  elsewhere, member(2, 1, 9, "x;y")}) {
    EXPECT_EQ(register_broker(table, rival).rival, holder.addr);
    EXPECT_THAT(addrs(), ElementsAre(Pair(0, holder.addr)));
    EXPECT_THAT(table.all_topics()->topics, ElementsAre("TBW102", "of-a;b"));
    EXPECT_EQ(table.rivals().text(), "10.0.0.2:10911 10.0.0.1:10911 broker-a\n");
    table.channel_closed(2);
    EXPECT_EQ(table.stats().contested_places, 0U);
  }
}

TEST_F(RouteTableTest, AnotherStoreDoesNotDisplaceAMasterOfApache) {
  register_broker(table, {});
  EXPECT_EQ(register_broker(table, member(2, 0, 1, "x")).rival, "10.0.0.1:10911");
}

TEST_F(RouteTableTest, ATakeoverDoesNotWaitForTheSlavesOfApache) {
  register_broker(table, {});
  register_broker(table, {.id = 1, .addr = "10.0.0.3:10911", .channel = 3});
  table.channel_closed(1);
  EXPECT_EQ(register_broker(table, member(2, 0, 1, "x")).outcome, RegisterOutcome::kAccepted);
}

TEST_F(RouteTableTest, ARivalGainsNothingFromAFailoverOrAQuickRestart) {
  const BrokerSpec rival = member(9, 0, 7, "x");
  register_broker(table, member(1, 0, 1, "a;b"));
  register_broker(table, member(2, 2, 1, "a;b"));
  table.channel_closed(1);
  EXPECT_TRUE(register_broker(table, rival, 1000).rival);
  EXPECT_EQ(register_broker(table, member(2, 0, 2, "b"), 2000).outcome, RegisterOutcome::kAccepted);
  EXPECT_EQ(table.stats().contested_places, 1U);
  table.channel_closed(2);
  EXPECT_TRUE(register_broker(table, rival, 3000).rival);
  EXPECT_EQ(register_broker(table, member(2, 0, 3, "b"), 4000).outcome, RegisterOutcome::kAccepted);
  EXPECT_TRUE(register_broker(table, rival, 5000).rival);
  table.channel_closed(2);
  EXPECT_EQ(register_broker(table, rival, 5000 + RivalClaims::kRestartMs).outcome,
            RegisterOutcome::kAccepted);
  EXPECT_EQ(table.stats().contested_places, 0U);
}

TEST_F(RouteTableTest, AnEmptyStoreReplacesABrokerThatIsGoneOrSilent) {
  register_broker(table, member(1, 0, 5, "a"));
  table.channel_closed(1);
  EXPECT_EQ(register_broker(table, member(2, 0, 4, "b;c")).outcome, RegisterOutcome::kAccepted);
  // A follower that outlives its leader does not keep the name.
  register_broker(table, member(3, 2, 4, "b;c"), 44'000);
  const BrokerSpec fresh = member(4, 0, 1, "d");
  EXPECT_TRUE(register_broker(table, fresh, 44'999).rival);
  EXPECT_EQ(register_broker(table, fresh, 45'000).outcome, RegisterOutcome::kAccepted);
  EXPECT_THAT(addrs(), ElementsAre(Pair(0, fresh.addr)));
  EXPECT_THAT(table.all_topics()->topics, ElementsAre("TBW102", "of-d"));
  EXPECT_EQ(table.stats().contested_places, 0U);
}

TEST_F(RouteTableTest, SitesAndReleasesOfOneSetSucceedEachOther) {
  BrokerSpec earlier_release = member(3, 0, 3, "");
  earlier_release.store_ids.reset();
  for (const BrokerSpec& leader : {member(1, 0, 1, "origin;a"), member(2, 0, 2, "origin;b"),
                                   earlier_release, member(4, 0, 4, "origin;c")}) {
    EXPECT_EQ(register_broker(table, leader).outcome, RegisterOutcome::kAccepted);
    EXPECT_THAT(addrs(), ElementsAre(Pair(0, leader.addr)));
  }
}

TEST_F(RouteTableTest, OneThatIsNeverLetInIsARivalToo) {
  register_broker(table, {.version = version(1, 5)}, 0);
  const BrokerSpec other{.addr = "10.0.0.2:10911", .version = version(1, 1), .channel = 2};
  EXPECT_FALSE(register_broker(table, other, 1'000).rival);
  EXPECT_EQ(register_broker(table, other, 31'000).outcome, RegisterOutcome::kFenced);
  EXPECT_EQ(register_broker(table, other, 61'000).rival, "10.0.0.1:10911");
}

TEST_F(RouteTableTest, LeadersOfOneSetThatFollowEachOtherAreNoRivals) {
  for (std::int64_t term = 1; term < 9; ++term) {
    const bool first = term % 2 == 1;
    const auto result = register_broker(table,
                                        {.addr = first ? "10.0.0.1:10911" : "10.0.0.2:10911",
                                         .version = version(1, term),
                                         .channel = first ? 1U : 2U},
                                        term * 30'000);
    EXPECT_FALSE(result.rival);
  }
  EXPECT_EQ(table.stats().contested_places, 0U);
}

TEST_F(RouteTableTest, SlaveGetsItsMastersAddressesAndBringsNoTopics) {
  register_broker(table, {});
  const auto result = register_broker(
      table, {.id = 1, .addr = "10.0.0.2:10911", .topics = {{"T"}, {"OnlyOnSlave"}}, .channel = 2});
  EXPECT_EQ(result.master_addr, "10.0.0.1:10911");
  EXPECT_EQ(result.ha_server_addr, "10.0.0.1:10912");
  EXPECT_THAT(addrs(), ElementsAre(Pair(0, "10.0.0.1:10911"), Pair(1, "10.0.0.2:10911")));
  EXPECT_FALSE(table.route("OnlyOnSlave"));
}

TEST_F(RouteTableTest, SlaveWithoutMasterGetsNoMasterAddress) {
  const auto result = register_broker(table, {.id = 1});
  EXPECT_EQ(result.outcome, RegisterOutcome::kAccepted);
  EXPECT_FALSE(result.master_addr);
  EXPECT_FALSE(table.route("T"));
}

TEST_F(RouteTableTest, SingleTopicBeforeTheWholeTableIsRefusedAndLeavesNothing) {
  const auto refused = register_broker(table, {.topics = {{"T"}}});
  EXPECT_EQ(refused.outcome, RegisterOutcome::kRefused);
  EXPECT_EQ(table.stats().broker_sets, 0U);
  EXPECT_EQ(table.stats().clusters, 0U);
  EXPECT_EQ(table.stats().registrations, 0U);

  register_broker(table, {});
  const auto accepted = register_broker(table, {.version = version(2), .topics = {{"New"}}});
  EXPECT_EQ(accepted.outcome, RegisterOutcome::kAccepted);
  EXPECT_TRUE(table.route("New"));
  EXPECT_TRUE(table.route("T")) << "topics that are not in the payload stay";
}

TEST_F(RouteTableTest, EmptyPayloadIsAccepted) {
  EXPECT_EQ(register_broker(table, {.topics = {}}).outcome, RegisterOutcome::kAccepted);
  EXPECT_EQ(table.stats().registrations, 1U);
}

TEST_F(RouteTableTest, SameDataVersionDoesNotRewriteKnownTopics) {
  register_broker(table, {});
  register_broker(table, {.topics = {{"T", 4}, {"U"}}});
  EXPECT_EQ(perm("T"), 6);
  register_broker(table, {.version = version(2), .topics = {{"T", 4}, {"U"}}});
  EXPECT_EQ(perm("T"), 4);
}

TEST_F(RouteTableTest, AWipeLastsUntilWritePermissionIsAdded) {
  register_broker(table, {});
  table.wipe_write_perm("broker-a");
  register_broker(table, {.version = version(2), .topics = {{"T"}, {"New"}}});
  EXPECT_EQ(perm("T"), 4);
  EXPECT_EQ(perm("New"), 4);
  table.add_write_perm("broker-a");
  register_broker(table, {.version = version(3)});
  EXPECT_EQ(perm("T"), 6);
}

TEST_F(RouteTableTest, SameDataVersionBringsBackATopicThatIsUnknownHere) {
  register_broker(table, {});
  table.delete_topic("T");
  EXPECT_FALSE(table.route("T"));
  register_broker(table, {});
  EXPECT_TRUE(table.route("T"));
}

TEST_F(RouteTableTest, EachPartOfTheDataVersionCounts) {
  const protocol::DataVersion base{.state_version = 5, .timestamp_ms = 1000, .counter = 1};
  for (auto changed : {protocol::DataVersion{6, 1000, 1}, protocol::DataVersion{5, 1001, 1},
                       protocol::DataVersion{5, 1000, 2}}) {
    RouteTable fresh{RouteTableOptions{}};
    register_broker(fresh, {.version = base});
    register_broker(fresh, {.version = changed, .topics = {{"TBW102"}, {"T", 4}}});
    EXPECT_EQ(fresh.route("T")->queue_datas[0].perm, 4);
  }
}

TEST_F(RouteTableTest, NewIdOfAnAddressReplacesTheOldOne) {
  register_broker(table, {.id = 1, .addr = "10.0.0.2:10911"});
  register_broker(table, {.id = 0, .addr = "10.0.0.2:10911"});
  EXPECT_THAT(addrs(), ElementsAre(Pair(0, "10.0.0.2:10911")));
  EXPECT_TRUE(table.route("T"));
}

TEST_F(RouteTableTest, SlaveBecomesMasterWhenItsTermIsNewer) {
  register_broker(table, {.version = version(1, 5)});
  register_broker(table, {.id = 1, .addr = "10.0.0.2:10911", .channel = 2});
  register_broker(table, {.addr = "10.0.0.2:10911", .version = version(1, 6), .channel = 2});
  EXPECT_THAT(addrs(), ElementsAre(Pair(0, "10.0.0.2:10911")));
}

TEST_F(RouteTableTest, StaleLeaderCannotTakeItsIdBack) {
  register_broker(table, {.addr = "10.0.0.2:10911", .version = version(9, 6), .channel = 2});
  const auto result = register_broker(
      table, {.addr = "10.0.0.1:10911", .version = version(9, 5), .topics = {{"A"}, {"B"}}});
  EXPECT_EQ(result.outcome, RegisterOutcome::kFenced);
  EXPECT_THAT(addrs(), ElementsAre(Pair(0, "10.0.0.2:10911")));
  EXPECT_FALSE(table.route("A"));
  EXPECT_EQ(table.stats().registrations, 1U);
}

TEST_F(RouteTableTest, StaleLeaderLosesItsOwnSlaveEntry) {
  register_broker(table, {.addr = "10.0.0.2:10911", .version = version(9, 6), .channel = 2});
  register_broker(table, {.id = 1, .addr = "10.0.0.1:10911", .version = version(9, 6)});
  register_broker(table, {.id = 0, .addr = "10.0.0.1:10911", .version = version(9, 5)});
  EXPECT_THAT(addrs(), ElementsAre(Pair(0, "10.0.0.2:10911")));
  EXPECT_EQ(table.stats().registrations, 1U);
}

TEST_F(RouteTableTest, EqualStateVersionLastWriterWins) {
  register_broker(table, {.version = version(1, 5)});
  register_broker(table, {.addr = "10.0.0.2:10911", .version = version(1, 5), .channel = 2});
  EXPECT_THAT(addrs(), ElementsAre(Pair(0, "10.0.0.2:10911")));
}

TEST_F(RouteTableTest, LowerStateVersionWinsWhenTheHolderIsGone) {
  register_broker(table, {.addr = "10.0.0.2:10911", .version = version(1, 6), .channel = 2});
  register_broker(table, {.id = 1, .addr = "10.0.0.3:10911", .channel = 3});
  table.channel_closed(2);
  register_broker(table, {.version = version(1, 5)});
  EXPECT_THAT(addrs(), ElementsAre(Pair(0, "10.0.0.1:10911"), Pair(1, "10.0.0.3:10911")));
}

TEST_F(RouteTableTest, LeaderAddressSharedByServiceNameIsFencedPerConnection) {
  const std::string service = "gantry-broker-a-leader:10911";
  register_broker(table, {.addr = service, .version = version(1, 5), .channel = 1});
  register_broker(table, {.addr = service, .version = version(1, 6), .channel = 2});
  const auto stale = register_broker(
      table, {.addr = service, .version = version(7, 5), .topics = {{"A"}, {"B"}}, .channel = 1});
  EXPECT_EQ(stale.outcome, RegisterOutcome::kFenced);
  EXPECT_FALSE(table.route("A"));
  table.channel_closed(1);
  EXPECT_THAT(addrs(), ElementsAre(Pair(0, service))) << "the new leader holds that address";
  table.channel_closed(2);
  EXPECT_THAT(addrs(), IsEmpty());
}

TEST_F(RouteTableTest, BrokerMayLowerItsStateVersionOnItsOwnConnection) {
  register_broker(table, {.version = version(1, 5)});
  const auto result =
      register_broker(table, {.version = version(2, 4), .topics = {{"T", 4}, {"U"}}});
  EXPECT_EQ(result.outcome, RegisterOutcome::kAccepted);
  EXPECT_EQ(perm("T"), 4);
}

// --- prime slave and acting master ---

TEST_F(RouteTableTest, PrimeSlaveBringsReadOnlyTopics) {
  register_broker(table, {.id = 2, .addr = "10.0.0.2:10911", .acting_master = true});
  EXPECT_EQ(perm("T"), 4);
  EXPECT_EQ(perm("TBW102"), 5) << "only the write bit goes";
}

TEST_F(RouteTableTest, PrimeSlaveWithoutActingMasterKeepsPermissions) {
  register_broker(table, {.id = 2, .addr = "10.0.0.2:10911", .acting_master = false});
  EXPECT_EQ(perm("T"), 6);
}

TEST_F(RouteTableTest, OnlyTheSmallestSlaveIsPrime) {
  register_broker(table, {.id = 1, .topics = {{"T"}, {"U"}}, .acting_master = true});
  register_broker(table, {.id = 2,
                          .addr = "10.0.0.2:10911",
                          .topics = {{"T"}, {"OnSecond"}},
                          .channel = 2,
                          .acting_master = true});
  EXPECT_FALSE(table.route("OnSecond"));
}

TEST_F(RouteTableTest, ActingMasterIsShownWhenSupportedAndNotWritable) {
  reset({.support_acting_master = true});
  register_broker(table, {.acting_master = true});
  register_broker(table, {.id = 1, .addr = "10.0.0.2:10911", .channel = 2, .acting_master = true});
  register_broker(table, {.id = 3, .addr = "10.0.0.3:10911", .channel = 3, .acting_master = true});
  table.channel_closed(1);
  EXPECT_EQ(perm("T"), 4) << "a set without master is read-only";
  const auto route = table.route("T");
  ASSERT_TRUE(route);
  EXPECT_THAT(route->broker_datas[0].broker_addrs,
              ElementsAre(Pair(0, "10.0.0.2:10911"), Pair(3, "10.0.0.3:10911")));
  EXPECT_THAT(addrs(), ElementsAre(Pair(1, "10.0.0.2:10911"), Pair(3, "10.0.0.3:10911")))
      << "the table itself keeps the real ids";

  table.add_write_perm("broker-a");
  EXPECT_TRUE(table.route("T")->broker_datas[0].broker_addrs.contains(1))
      << "writable: producers must not take a slave for the master";
}

TEST_F(RouteTableTest, NoActingMasterUnlessSupportedAndAllowed) {
  register_broker(table, {.id = 1, .acting_master = true});
  EXPECT_TRUE(table.route("T")->broker_datas[0].broker_addrs.contains(1));
  reset({.support_acting_master = true});
  EXPECT_TRUE(table.route("T")->broker_datas[0].broker_addrs.contains(0));
  register_broker(
      table,
      {.id = 1, .topics = {{"rmq_sys_SYNC_BROKER_MEMBER_broker-a"}, {"T"}}, .acting_master = true});
  const auto members = table.route("rmq_sys_SYNC_BROKER_MEMBER_broker-a");
  ASSERT_TRUE(members);
  EXPECT_TRUE(members->broker_datas[0].broker_addrs.contains(1));
  register_broker(table, {.id = 1, .version = version(2), .acting_master = false});
  EXPECT_TRUE(table.route("T")->broker_datas[0].broker_addrs.contains(1));
}

TEST_F(RouteTableTest, SetWithoutActingMasterStaysWritableWhenItsMasterGoes) {
  register_broker(table, {});
  register_broker(table, {.id = 1, .addr = "10.0.0.2:10911", .channel = 2});
  table.channel_closed(1);
  EXPECT_EQ(perm("T"), 6);
  EXPECT_THAT(addrs(), ElementsAre(Pair(1, "10.0.0.2:10911")));
}

// --- deleteTopicWithBrokerRegistration ---

TEST_F(RouteTableTest, TopicsTheBrokerNoLongerHasGoWhenAsked) {
  reset({.delete_topic_with_broker_registration = true});
  register_broker(table, {.topics = {{"A"}, {"B"}}});
  register_broker(
      table,
      {.name = "broker-b", .addr = "10.0.0.2:10911", .topics = {{"A"}, {"C"}}, .channel = 2});
  register_broker(table, {.version = version(2), .topics = {{"B"}, {"D"}}});
  EXPECT_EQ(perm("A", "broker-a"), -1);
  EXPECT_EQ(perm("A", "broker-b"), 6);
  EXPECT_TRUE(table.route("B"));
  EXPECT_TRUE(table.route("C"));
}

TEST_F(RouteTableTest, OnlyFullRegistrationsWithdrawTopics) {
  reset({.delete_topic_with_full_registration = true});
  register_broker(table, {.topics = {{"A"}, {"B"}}});
  register_broker(table, {.version = version(2), .topics = {{"B"}}});
  EXPECT_TRUE(table.route("A"));
  register_broker(table, {.version = version(3), .topics = {{"B"}}, .lists_all_topics = true});
  EXPECT_FALSE(table.route("A"));
  EXPECT_TRUE(table.route("B"));
}

// --- registrations in parts ---

class RegistrationPartsTest : public RouteTableTest {
 protected:
  static constexpr protocol::RegistrationPart kFirst{.ends_round = false},
      kLast{.begins_round = false},
      kChanges{.begins_round = false, .ends_round = false, .has_changes = true};

  RegistrationPartsTest() {
    reset({.delete_topic_with_broker_registration = true});
    register_broker(table, {.topics = {{"A"}, {"B"}, {"Y"}, {"Z"}}});
  }
  void send(const protocol::RegistrationPart& part, const BrokerSpec& spec) {
    table.register_broker(test::header_of(spec), test::body_of(spec), spec.channel, 0, part);
  }
};

TEST_F(RegistrationPartsTest, OnlyTheLastPartDeletesAndOnlyWhatNoPartHasNamed) {
  send(kFirst, {.topics = {{"A"}}});
  send(kChanges, {.topics = {{"AA"}}});
  EXPECT_THAT(table.all_topics()->topics, ElementsAre("A", "AA", "B", "Y", "Z"));
  send(kLast, {.topics = {{"Z"}}});
  EXPECT_THAT(table.all_topics()->topics, ElementsAre("A", "AA", "Z"));
}

TEST_F(RegistrationPartsTest, ARoundThatAnotherBrokerHasInterruptedDeletesNothing) {
  send(kFirst, {.topics = {{"A"}, {"B"}}});
  send(kFirst, {.addr = "10.0.0.2:10911", .topics = {{"A"}}, .channel = 2});
  send(kLast, {.topics = {{"Y"}, {"Z"}}});
  EXPECT_THAT(table.all_topics()->topics, ElementsAre("A", "B", "Y", "Z"));
}

TEST_F(RegistrationPartsTest, ANewVersionCountsUntilAWholeRoundHasHadIt) {
  const auto round = [&](std::int32_t all) {
    send(kFirst, {.version = version(2), .topics = {{"A", all}}});
    send(kLast, {.version = version(2), .topics = {{"Z", all}}});
    return std::pair(perm("A"), perm("Z"));
  };
  send(kFirst, {.topics = {{"A"}}});
  send(kLast, {.version = version(2), .topics = {{"Z", 4}}});
  send(kFirst, {.version = version(2), .topics = {{"A", 4}}});  // and no more of that round
  EXPECT_THAT(round(2), Pair(2, 2));
  EXPECT_THAT(round(6), Pair(2, 2)) << "nothing has changed, says the version";
  send(kChanges, {.version = version(2), .topics = {{"Z", 6}}});
  EXPECT_EQ(perm("Z"), 6);
}

TEST_F(RouteTableTest, TopicsStayByDefaultAndForSlaves) {
  register_broker(table, {.topics = {{"A"}, {"B"}}});
  register_broker(table, {.version = version(2), .topics = {{"B"}, {"D"}}});
  EXPECT_TRUE(table.route("A"));
  reset({.delete_topic_with_broker_registration = true});
  register_broker(table, {.id = 1, .addr = "10.0.0.2:10911", .topics = {}, .channel = 2});
  EXPECT_TRUE(table.route("A"));
}

// --- unregister, close, expiry ---

TEST_F(RouteTableTest, UnregisterOfTheLastAddressRemovesEverything) {
  register_broker(table, {});
  register_broker(
      table,
      {.name = "broker-b", .addr = "10.0.0.2:10911", .topics = {{"T"}, {"U"}}, .channel = 2});
  const auto removal = table.unregister_broker("DefaultCluster", "10.0.0.1:10911", "broker-a", 1);
  EXPECT_EQ(removal.registrations, 1U);
  EXPECT_FALSE(table.route("TBW102"));
  EXPECT_EQ(perm("T", "broker-a"), -1);
  EXPECT_EQ(perm("T", "broker-b"), 6);
  const auto info = table.cluster_info();
  EXPECT_FALSE(info.broker_addr_table.contains("broker-a"));
  EXPECT_THAT(info.cluster_addr_table.at("DefaultCluster"), ElementsAre("broker-b"));
  table.unregister_broker("DefaultCluster", "10.0.0.2:10911", "broker-b", 2);
  EXPECT_THAT(table.cluster_info().cluster_addr_table, IsEmpty());
  EXPECT_EQ(table.stats().topics, 0U);
}

TEST_F(RouteTableTest, UnregisterOfASlaveKeepsTheSet) {
  register_broker(table, {});
  register_broker(table, {.id = 1, .addr = "10.0.0.2:10911", .channel = 2});
  table.unregister_broker("DefaultCluster", "10.0.0.2:10911", "broker-a", 2);
  EXPECT_THAT(addrs(), ElementsAre(Pair(0, "10.0.0.1:10911")));
  EXPECT_EQ(perm("T"), 6);
}

TEST_F(RouteTableTest, UnregisterOfSomethingUnknownDoesNothing) {
  register_broker(table, {});
  EXPECT_EQ(table.unregister_broker("DefaultCluster", "10.9.9.9:1", "broker-a", 1).registrations,
            0U);
  EXPECT_EQ(table.unregister_broker("X", "10.9.9.9:1", "broker-x", 1).registrations, 0U);
  EXPECT_TRUE(table.route("T"));
}

TEST_F(RouteTableTest, GoodbyeOfAnOldLeaderDoesNotRemoveTheNewOne) {
  const std::string service = "gantry-broker-a-leader:10911";
  register_broker(table, {.addr = service, .version = version(1, 5), .channel = 1});
  register_broker(table, {.addr = service, .version = version(1, 6), .channel = 2});
  EXPECT_EQ(table.unregister_broker("DefaultCluster", service, "broker-a", 1).registrations, 0U);
  EXPECT_TRUE(table.route("T"));
  EXPECT_EQ(table.unregister_broker("DefaultCluster", service, "broker-a", 2).registrations, 1U);
  EXPECT_FALSE(table.route("T"));
}

TEST_F(RouteTableTest, GoodbyeOverANewConnectionCountsForBrokersWithoutStateVersion) {
  register_broker(table, {.channel = 1});
  table.unregister_broker("DefaultCluster", "10.0.0.1:10911", "broker-a", 7);
  EXPECT_FALSE(table.route("T"));
}

TEST_F(RouteTableTest, ClosedConnectionRemovesAllItsRegistrations) {
  register_broker(table, {.channel = 4});
  register_broker(table, {.name = "broker-b", .addr = "10.0.0.1:20911", .channel = 4});
  register_broker(table, {.name = "broker-c", .addr = "10.0.0.3:10911", .channel = 5});
  EXPECT_EQ(table.channel_closed(4).registrations, 2U);
  EXPECT_EQ(table.stats().broker_sets, 1U);
  EXPECT_EQ(table.channel_closed(4).registrations, 0U);
}

TEST_F(RouteTableTest, NewConnectionOfABrokerOutlivesItsOldOne) {
  register_broker(table, {.channel = 1});
  register_broker(table, {.channel = 2});
  table.channel_closed(1);
  EXPECT_TRUE(table.route("T"));
}

TEST_F(RouteTableTest, RegistrationsExpireAfterTheirOwnTimeout) {
  register_broker(table, {.channel = 1}, 1000);
  register_broker(
      table, {.name = "broker-b", .addr = "10.0.0.2:10911", .channel = 2, .timeout_ms = 10'000},
      1000);
  EXPECT_EQ(table.expire(11'000).registrations, 0U) << "not before the timeout has passed";
  const auto first = table.expire(11'001);
  EXPECT_EQ(first.registrations, 1U);
  EXPECT_THAT(first.idle_channels, ElementsAre(2U));
  EXPECT_EQ(table.expire(1000 + kBrokerTimeoutMsDefault).registrations, 0U);
  EXPECT_EQ(table.expire(1001 + kBrokerTimeoutMsDefault).registrations, 1U);
  EXPECT_FALSE(table.route("T"));
}

TEST_F(RouteTableTest, ASetWhoseMembersHaveLeftIsRememberedForADay) {
  register_broker(table, {.channel = 1}, 0);
  EXPECT_EQ(table.absent_sets().text(), "");
  table.channel_closed(1);
  EXPECT_EQ(table.absent_sets().text(), "broker-a\n");
  register_broker(table, {.addr = "10.0.0.9:10911", .channel = 2}, 0);
  EXPECT_EQ(table.absent_sets().text(), "");
  table.channel_closed(2);
  table.expire(1000);
  table.expire(1000 + AbsentSets::kKeptMs);
  EXPECT_EQ(table.absent_sets().text(), "broker-a\n");
  table.expire(1001 + AbsentSets::kKeptMs);
  EXPECT_EQ(table.absent_sets().text(), "");
}

TEST_F(RouteTableTest, ARenamedSetIsNotAbsent) {
  register_broker(table, {.channel = 1}, 0);
  table.channel_closed(1);
  register_broker(table, {.name = "broker-b", .channel = 2}, 0);
  EXPECT_EQ(table.absent_sets().text(), "");
}

TEST_F(RouteTableTest, ConnectionWithAnotherLiveRegistrationIsNotIdle) {
  register_broker(table, {.channel = 1, .timeout_ms = 10'000}, 0);
  register_broker(table, {.name = "broker-b", .addr = "10.0.0.1:20911", .channel = 1}, 0);
  const auto removal = table.expire(20'000);
  EXPECT_EQ(removal.registrations, 1U);
  EXPECT_THAT(removal.idle_channels, IsEmpty());
}

TEST_F(RouteTableTest, HeartbeatKeepsARegistration) {
  register_broker(table, {}, 0);
  EXPECT_TRUE(table.heartbeat("DefaultCluster", "10.0.0.1:10911", 100'000));
  EXPECT_EQ(table.expire(150'000).registrations, 0U);
  EXPECT_FALSE(table.heartbeat("DefaultCluster", "10.9.9.9:1", 0));
  EXPECT_FALSE(table.heartbeat("Other", "10.0.0.1:10911", 0)) << "cluster is part of the key";
}

TEST_F(RouteTableTest, QueryDataVersionSaysChangedAndRefreshesOnlyWhenNot) {
  register_broker(table, {.version = version(3)}, 0);
  auto answer = table.query_data_version("DefaultCluster", "10.0.0.1:10911", version(3), 100'000);
  EXPECT_FALSE(answer.changed);
  EXPECT_EQ(answer.recorded, version(3));
  EXPECT_EQ(table.expire(150'000).registrations, 0U);
  answer = table.query_data_version("DefaultCluster", "10.0.0.1:10911", version(4), 200'000);
  EXPECT_TRUE(answer.changed);
  EXPECT_EQ(answer.recorded, version(3));
  EXPECT_EQ(table.expire(250'000).registrations, 1U);
  answer = table.query_data_version("DefaultCluster", "10.0.0.1:10911", version(3), 0);
  EXPECT_TRUE(answer.changed);
  EXPECT_FALSE(answer.recorded);
}

// --- code 905 ---

TEST_F(RouteTableTest, NewSmallestIdTellsTheOthers) {
  EXPECT_FALSE(register_broker(table, {.id = 2, .addr = "10.0.0.3:10911"}).min_broker_id_change);
  EXPECT_FALSE(register_broker(table, {.id = 3, .addr = "10.0.0.4:10911", .channel = 2})
                   .min_broker_id_change);
  const auto result = register_broker(table, {.id = 0, .channel = 3});
  ASSERT_TRUE(result.min_broker_id_change);
  const auto& change = *result.min_broker_id_change;
  EXPECT_EQ(change.broker_name, "broker-a");
  EXPECT_EQ(change.min_broker_id, 0);
  EXPECT_EQ(change.min_broker_addr, "10.0.0.1:10911");
  EXPECT_EQ(change.ha_broker_addr, "10.0.0.1:10912");
  EXPECT_FALSE(change.offline_broker_addr);
  EXPECT_THAT(change.notify, ElementsAre("10.0.0.3:10911", "10.0.0.4:10911"));
}

TEST_F(RouteTableTest, LostSmallestIdTellsTheRestWhenActingMastersAreOn) {
  register_broker(table, {.acting_master = true});
  register_broker(table, {.id = 1, .addr = "10.0.0.2:10911", .channel = 2, .acting_master = true});
  register_broker(table, {.id = 2, .addr = "10.0.0.3:10911", .channel = 3, .acting_master = true});
  EXPECT_THAT(table.channel_closed(3).min_broker_id_changes, IsEmpty());
  register_broker(table, {.id = 2, .addr = "10.0.0.3:10911", .channel = 3, .acting_master = true});
  const auto removal = table.channel_closed(1);
  ASSERT_EQ(removal.min_broker_id_changes.size(), 1U);
  const auto& change = removal.min_broker_id_changes[0];
  EXPECT_EQ(change.min_broker_id, 1);
  EXPECT_EQ(change.offline_broker_addr, "10.0.0.1:10911");
  EXPECT_THAT(change.notify, ElementsAre("10.0.0.2:10911", "10.0.0.3:10911"));
}

TEST_F(RouteTableTest, LostSmallestIdTellsNobodyWithoutActingMasters) {
  register_broker(table, {});
  register_broker(table, {.id = 1, .addr = "10.0.0.2:10911", .channel = 2});
  EXPECT_THAT(table.channel_closed(1).min_broker_id_changes, IsEmpty());
}

}  // namespace
}  // namespace gantry::namesrv
