// SPDX-License-Identifier: Apache-2.0
// What the preStop hook is told, by a sidecar between an API server and a broker of the test.
#include "sidecar/shutdown/shutdown_coordinator.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "fake_set.h"
#include "http/http_server.h"
#include "sidecar/shutdown/stop_permit_waiter.h"
#include "stepped_clock.h"
#include "tests/support/fake_kube_api.h"
#include "tests/support/free_port.h"

namespace gantry::sidecar {
namespace {

using std::chrono::seconds;
using ::testing::HasSubstr;

class ShutdownCoordinatorTest : public ::testing::Test {
 protected:
  ShutdownCoordinatorTest() {
    api.answer([this](const httplib::Request& request, httplib::Response& response) {
      set.serve(request, response);
    });
  }

  ShutdownDecision ask(Leaving leaving = Leaving::kDrains, seconds left = seconds(1000)) {
    return coordinator.ask(leaving, left);
  }
  void expect_wait(const ShutdownDecision& answer, const std::string& why) {
    EXPECT_FALSE(answer.go);
    EXPECT_THAT(answer.why, HasSubstr(why));
  }

  kube::test::FakeApi api;
  test::FakeStatefulSet set;
  test::FakeMembers broker{3};
  metrics::Registry registry{{}};
  kube::ApiClientOptions options{.retry = {.attempts_max = 1}};
  test::SteppedClock clock;
  WantedSet wanted{kube::ApiClient(api.account(), options), "shop", {"b", 2}, registry, clock};
  WaitingReport report{kube::ApiClient(api.account(), options),
                       {.name = "b-2", .name_space = "shop", .uid = ""},
                       "BrokerPodWaits",
                       Cause::kPodWaits,
                       [] { return std::string(); },
                       {},
                       registry};
  ShutdownCoordinator coordinator{wanted, SetClient(broker.host_port()), report, clock};
};

TEST_F(ShutdownCoordinatorTest, APodThatComesBackGoesWhenTheOthersCanDoWithoutIt) {
  broker.refuse_stop(409, "the others would have no majority");
  expect_wait(ask(), "no majority");
  EXPECT_TRUE(ask(Leaving::kDrains, seconds(10)).go) << "its time is over";
  broker.refuse_stop(503, "no leader at the moment");
  expect_wait(ask(), "no leader");
  broker.refuse_stop(0);
  const ShutdownDecision answer = ask();
  EXPECT_TRUE(answer.go);
  EXPECT_TRUE(answer.drain);
  EXPECT_TRUE(ask(Leaving::kStops).go);
  EXPECT_EQ(broker.removed(), "") << "it stays a member";
}

TEST_F(ShutdownCoordinatorTest, APodTooManyLeavesTheSetFirst) {
  set.replicas = 1;
  broker.silence(0);
  expect_wait(ask(), "is unreachable");
  broker.silence(-1);
  EXPECT_TRUE(ask().go);
  EXPECT_EQ(broker.removed(), "") << "it has not handed over yet";
  EXPECT_TRUE(ask(Leaving::kStops).go);
  EXPECT_EQ(broker.removed(), "m2");
  EXPECT_TRUE(ask(Leaving::kStops).go) << "it is no member any more";
}

TEST_F(ShutdownCoordinatorTest, AtTheEndOfItsTimeAPodTooManyLeavesIfTheRestKeepAMajority) {
  set.replicas = 2;
  broker.silence(1);
  expect_wait(ask(Leaving::kStops), "is unreachable");
  broker.refuse_removal("the others would have no majority");
  expect_wait(ask(Leaving::kStops, seconds(10)), "no majority");
  EXPECT_EQ(broker.removed(), "");
  broker.refuse_removal("");
  EXPECT_TRUE(ask(Leaving::kStops, seconds(10)).go);
  EXPECT_EQ(broker.removed(), "m2");
}

TEST_F(ShutdownCoordinatorTest, NobodyWaitsWhenAllEnd) {
  broker.refuse_stop(409, "the others would have no majority");
  set.replicas = 0;
  EXPECT_TRUE(ask().go);
  EXPECT_FALSE(ask().drain);
  set.replicas = 3;
  expect_wait(ask(), "no majority");
  set.namespace_ends = true;
  EXPECT_FALSE(ask().drain);
  set.namespace_ends = false;
  expect_wait(ask(), "no majority");
  set.status = 404;  // deleted
  EXPECT_TRUE(ask().go);
  EXPECT_FALSE(ask().drain);
  set.status = 0;
  expect_wait(ask(), "no majority");
  set.status = 403;  // an API server that has just started, or the Role is deleted, too
  expect_wait(ask(), "no majority");
  clock.advance(seconds(31));
  EXPECT_FALSE(ask().drain);
}

TEST_F(ShutdownCoordinatorTest, AWholeSetLingersUnlessItsNamespaceEnds) {
  set.replicas = 0;
  EXPECT_TRUE(ask().linger);
  set.status = 404;
  EXPECT_TRUE(ask().linger);
  set.namespace_ends = true;
  EXPECT_FALSE(ask().linger);
  set.status = 0;
  EXPECT_FALSE(ask().linger);
}

TEST_F(ShutdownCoordinatorTest, NobodyWaitsIfTheFirstLookFindsNoStatefulSet) {
  broker.refuse_stop(409, "the others would have no majority");
  set.status = 404;
  EXPECT_TRUE(ask().go);
}

TEST_F(ShutdownCoordinatorTest, APodWhoseStatefulSetIsNotKnownWaitsForFiveMinutes) {
  broker.refuse_stop(409, "the others would have no majority");
  set.status = 403;  // it was never allowed to look
  expect_wait(ask(), "no majority");
  clock.advance(seconds(200));
  expect_wait(ask(), "no majority");
  clock.advance(seconds(100));
  const ShutdownDecision answer = ask();
  EXPECT_TRUE(answer.go);
  EXPECT_TRUE(answer.drain);
  set.status = 0;
  expect_wait(ask(), "no majority");
  set.status = 500;  // away: what was seen last still counts
  expect_wait(ask(), "no majority");
  broker.stop();
  EXPECT_TRUE(ask().go);
}

TEST_F(ShutdownCoordinatorTest, TheHookWaitsUntilItIsTold) {
  int asked = 0;
  http::HttpServer sidecar;
  sidecar.get("/v1/departure", [&](const http::Request& request) -> http::Response {
    EXPECT_EQ(request.query.find("broker")->second, "drains");
    return {.body =
                to_json({.go = ++asked == 2, .drain = false, .linger = true, .why = "because"})};
  });
  const auto port = sidecar.listen("127.0.0.1", 0);
  ASSERT_TRUE(port);
  StopPermitWaiter waiter("127.0.0.1:" + std::to_string(*port), SetClient(broker.host_port()),
                          seconds(60));
  const ShutdownDecision answer = waiter.wait_for(Leaving::kDrains);
  EXPECT_TRUE(answer.go);
  EXPECT_FALSE(answer.drain);
  EXPECT_TRUE(answer.linger);
  EXPECT_EQ(answer.why, "because");
  EXPECT_EQ(asked, 2);
}

TEST_F(ShutdownCoordinatorTest, TheHookAsksTheBrokerSetIfItsSidecarNeverAnswers) {
  broker.refuse_stop(409, "the others would have no majority");
  broker.allow_stop_after(2);
  const testing::FreePort nobody;
  StopPermitWaiter waiter("127.0.0.1:" + std::to_string(nobody.number()),
                          SetClient(broker.host_port()), seconds(1000));
  EXPECT_EQ(waiter.wait_for(Leaving::kDrains).why, "the set keeps its quorum without this member");
}

TEST_F(ShutdownCoordinatorTest, TheHookDoesNotWaitIfItsSidecarManagesNoMembers) {
  broker.refuse_stop(409, "the others would have no majority");
  http::HttpServer sidecar;
  const auto port = sidecar.listen("127.0.0.1", 0);
  ASSERT_TRUE(port);
  StopPermitWaiter waiter("127.0.0.1:" + std::to_string(*port), SetClient(broker.host_port()),
                          seconds(1000));
  EXPECT_EQ(waiter.wait_for(Leaving::kDrains).why, "the sidecar does not manage the members");
}

TEST_F(ShutdownCoordinatorTest, TheHookAsksTheBrokerSetIfItsSidecarEndsWhileItWaits) {
  broker.refuse_stop(409, "the others would have no majority");
  std::atomic<int> asked = 0;
  http::HttpServer sidecar;
  sidecar.get("/v1/departure", [&](const http::Request&) -> http::Response {
    if (asked++ > 0) return {.status = 500};
    return {.body = to_json({.go = false, .why = "no majority"})};
  });
  const auto port = sidecar.listen("127.0.0.1", 0);
  ASSERT_TRUE(port);
  StopPermitWaiter waiter("127.0.0.1:" + std::to_string(*port), SetClient(broker.host_port()),
                          seconds(1000));
  broker.allow_stop_after(2);
  const ShutdownDecision answer = waiter.wait_for(Leaving::kDrains);
  EXPECT_TRUE(answer.go);
  EXPECT_EQ(answer.why, "the set keeps its quorum without this member");
}

// Its store is that of a removed member, and knows only members that have been replaced since.
TEST(ShutdownRulesTest, APodThatKnowsNoMemberAnyMoreAsksThePodsThatStay) {
  struct Outsider final : OwnBroker {
    static SetMember member(const std::string& uuid, int ordinal) {
      return {.uuid = uuid, .address = "b-" + std::to_string(ordinal) + ".b:10912", .voter = true};
    }
    Result<SetState> state() override { return make_error(ErrorCode::kUnavailable, "no leader"); }
    Result<SetState> own_state() override {
      return SetState{.self = "old3",
                      .members = {member("old0", 0), member("old1", 1), member("old3", 3)}};
    }
    Result<SetState> state_at(const SetMember& other) override {
      if (!has_leader || !other.address.starts_with("b-1.")) return state();
      return SetState{.members = {member("new0", 0), member("new1", 1), member("new2", 2)}};
    }
    Result<void> remove(const std::string&) override { return {}; }
    Result<void> may_stop(const std::string&) override { return {}; }
    Result<void> waits(const std::string&) override { return {}; }
    bool has_leader = false;
  } broker;
  ShutdownRules rules({"b", 3}, broker, system_clock());
  const WantedSet::Look look{.known = WantedSet::Known::kThere,
                             .set = {.name = "b", .replicas = 3}};
  EXPECT_FALSE(rules.judge(look, Leaving::kDrains, seconds(1000)).go)
      << "it might still be a member";
  broker.has_leader = true;
  const ShutdownDecision answer = rules.judge(look, Leaving::kDrains, seconds(1000));
  EXPECT_TRUE(answer.go);
  EXPECT_THAT(answer.why, HasSubstr("no longer belongs"));
}

TEST_F(ShutdownCoordinatorTest, AMemberThatIsNotConnectedIsAskedAtTheHttpPortOfItsPod) {
  BrokerOverHttp own(
      SetClient("nowhere.invalid" + broker.host_port().substr(broker.host_port().find(':'))));
  const auto told = own.state_at({.address = "127.0.0.1:10912"});
  ASSERT_TRUE(told) << told.error().message;
  EXPECT_EQ(told->members.size(), 3U);
}

}  // namespace
}  // namespace gantry::sidecar
