// SPDX-License-Identifier: Apache-2.0
#include "operator/broker_sets/leaving_sets.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/cluster_info.h"
#include "tests/support/fake_kube_api.h"
#include "tests/support/fake_kube_objects.h"
#include "tests/unit/operator/fake_leader.h"
#include "tests/unit/sidecar/stepped_clock.h"

namespace gantry::ops {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using Code = protocol::RequestCode;

constexpr const char* kClosed = "brokerName=broker-1\nbrokerPermission=4\n";
constexpr const char* kLeaving = "brokerName=broker-1\nbrokerPermission=5\n";
constexpr const char* kOpen = "brokerName=broker-1\nbrokerPermission=6\n";

class LeavingSetsTest : public ::testing::Test {
 protected:
  LeavingSetsTest() {
    api.answer([this](const httplib::Request& request, httplib::Response& response) {
      objects.serve(request, response);
    });
    for (const char* name : {"mq-broker-1", "mq-broker-2"}) {
      objects.put("statefulsets", {{"metadata", {{"name", name}}}});
    }
    protocol::ClusterInfo info;
    for (const auto& [name, leader] : {std::pair("broker-0", &stays), std::pair("broker-1", &one),
                                       std::pair("broker-2", &two)}) {
      protocol::BrokerData& set = info.broker_addr_table[name];
      set.cluster = "C";
      set.broker_name = name;
      set.broker_addrs[protocol::kMasterBrokerId] = leader->address();
      leader->on(Code::kGetBrokerConfig, gantry::test::with_body(kClosed));
      leader->on(Code::kUpdateBrokerConfig, gantry::test::success());
    }
    name_server.on(Code::kGetBrokerClusterInfo, gantry::test::with_body(info.to_json()));
  }

  // Shows the sets to the operator, and lets all producers refresh their routes.
  void wait_for_producers() {
    sets.keep_open({});
    sets.look_after(false, {});
    clock.advance(std::chrono::seconds(60));
  }
  static std::vector<std::string> changes_of(const test::FakeLeader& member) {
    std::vector<std::string> bodies;
    for (const protocol::Command& request : member.requests(Code::kUpdateBrokerConfig))
      bodies.push_back(request.body);
    return bodies;
  }

  bool there(const std::string& name) const { return !objects.get("statefulsets", name).is_null(); }
  static config::OperatorConfig config() {
    config::OperatorConfig config;
    config.broker_cluster_name = "C";
    config.broker_names = {"broker-0"};
    config.leaving_brokers = {"broker-1=mq-broker-1", "broker-2=mq-broker-2"};
    return config;
  }

  test::FakeLeader stays, one, two;
  gantry::test::ScriptedServer name_server;
  kube::test::FakeObjects objects;
  kube::test::FakeApi api;
  kube::ApiClient client{api.account(), {}};
  client::Connections connections{{}};
  client::NameServer names{connections, {name_server.address()}};
  sidecar::test::SteppedClock clock;
  LeavingSets sets{config(), client, "shop", connections, names, clock};
};

TEST_F(LeavingSetsTest, DeletesSetsWithoutMessages) {
  wait_for_producers();
  const Condition blocked = sets.look_after(true, {});
  EXPECT_EQ(blocked.status, Truth::kNo) << blocked.message;
  EXPECT_FALSE(there("mq-broker-1"));
  EXPECT_FALSE(there("mq-broker-2"));
  EXPECT_EQ(sets.look_after(true, {}).status, Truth::kNo);
}

TEST_F(LeavingSetsTest, SaysWhatHoldsASetBack) {
  wait_for_producers();
  two.add_messages("orders", 0, 7);
  const Condition blocked = sets.look_after(true, {});
  EXPECT_EQ(blocked.status, Truth::kYes);
  EXPECT_THAT(blocked.message, HasSubstr("broker-2: no group consumes the 7 messages of orders"));
  EXPECT_THAT(blocked.message,
              HasSubstr("broker-1: the sets with higher numbers are removed first"));
  EXPECT_TRUE(there("mq-broker-1"));
  EXPECT_TRUE(there("mq-broker-2"));
}

TEST_F(LeavingSetsTest, AsksTheSetsThatStayWhoConsumes) {
  wait_for_producers();
  two.add_messages("orders", 0, 7);
  two.has_consumed("billing", "orders", 7);
  stays.has_consumed("away", "orders", 1);
  EXPECT_THAT(sets.look_after(true, {}).message,
              HasSubstr("broker-2: the group away has not consumed 7 messages of orders"));
  EXPECT_TRUE(there("mq-broker-2"));
}

TEST_F(LeavingSetsTest, AMemberThatWasOpenIsClosedAndBeginsTheWaitAgain) {
  wait_for_producers();
  one.on(Code::kGetBrokerConfig, gantry::test::with_body(kOpen));
  EXPECT_THAT(sets.look_after(true, {}).message, HasSubstr("broker-1: producers may still send"));
  EXPECT_THAT(changes_of(one), ElementsAre("brokerPermission=5"));
  EXPECT_FALSE(there("mq-broker-2"));
  one.on(Code::kGetBrokerConfig, gantry::test::with_body(kLeaving));
  sets.look_after(true, {});
  EXPECT_TRUE(there("mq-broker-1"));
  clock.advance(std::chrono::seconds(60));
  sets.look_after(true, {});
  EXPECT_FALSE(there("mq-broker-1"));
}

TEST_F(LeavingSetsTest, ASetStaysOpenUntilItsTopicsHaveReplacements) {
  two.on(Code::kGetBrokerConfig, gantry::test::with_body(kOpen));
  EXPECT_THAT(sets.look_after(true, {}).message, HasSubstr("have not been checked"));
  sets.keep_open({{"broker-2", "orders"}});
  EXPECT_THAT(sets.look_after(true, {}).message, HasSubstr("open until topic orders has its"));
  EXPECT_THAT(changes_of(two), IsEmpty());
}

TEST_F(LeavingSetsTest, ReopensOnlyWhatWasClosedForARemoval) {
  sets.look_after(true, {});
  EXPECT_THAT(changes_of(stays), IsEmpty());
  stays.on(Code::kGetBrokerConfig, gantry::test::with_body(kLeaving));
  sets.look_after(true, {}, {.role = SiteRole::kStandby});  // whose routes lead to the primary
  EXPECT_THAT(changes_of(stays), IsEmpty());
  sets.look_after(true, {});
  EXPECT_THAT(changes_of(stays), ElementsAre("brokerPermission=6"));
}

TEST_F(LeavingSetsTest, OnlyLooksWhenItMayNotAct) {
  wait_for_producers();
  one.on(Code::kGetBrokerConfig, gantry::test::with_body(kOpen));
  stays.on(Code::kGetBrokerConfig, gantry::test::with_body(kLeaving));
  EXPECT_EQ(sets.look_after(false, {}).status, Truth::kYes);
  EXPECT_THAT(changes_of(one), IsEmpty());
  EXPECT_THAT(changes_of(stays), IsEmpty());
  EXPECT_TRUE(there("mq-broker-1"));
  EXPECT_TRUE(there("mq-broker-2"));
}

TEST_F(LeavingSetsTest, KeepsWhatNobodyCanAsk) {
  wait_for_producers();
  name_server.go_away();
  EXPECT_EQ(sets.look_after(true, {}).status, Truth::kYes);
  EXPECT_TRUE(there("mq-broker-1"));
  EXPECT_TRUE(there("mq-broker-2"));
}

}  // namespace
}  // namespace gantry::ops
