// SPDX-License-Identifier: Apache-2.0
#include "operator/broker_sets/leaving_sets.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/cluster_info.h"
#include "tests/support/fake_kube_api.h"
#include "tests/support/fake_kube_objects.h"
#include "tests/unit/operator/fake_leader.h"

namespace gantry::ops {
namespace {

using ::testing::HasSubstr;
using Code = protocol::RequestCode;

constexpr const char* kClosed = "brokerName=broker-1\nbrokerPermission=4\n";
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
    }
    name_server.on(Code::kGetBrokerClusterInfo, gantry::test::with_body(info.to_json()));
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
  LeavingSets sets{config(), client, "shop", connections, names};
};

TEST_F(LeavingSetsTest, DeletesSetsWithoutMessages) {
  const Condition blocked = sets.look_after(true, {});
  EXPECT_EQ(blocked.status, Truth::kNo) << blocked.message;
  EXPECT_FALSE(there("mq-broker-1"));
  EXPECT_FALSE(there("mq-broker-2"));
  EXPECT_EQ(sets.look_after(true, {}).status, Truth::kNo);
}

TEST_F(LeavingSetsTest, SaysWhatHoldsASetBack) {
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
  two.add_messages("orders", 0, 7);
  two.has_consumed("billing", "orders", 7);
  stays.has_consumed("away", "orders", 1);
  EXPECT_THAT(sets.look_after(true, {}).message,
              HasSubstr("broker-2: the group away has not consumed 7 messages of orders"));
  EXPECT_TRUE(there("mq-broker-2"));
}

TEST_F(LeavingSetsTest, WaitsUntilNoMemberTakesMessages) {
  one.on(Code::kGetBrokerConfig, gantry::test::with_body(kOpen));
  EXPECT_THAT(sets.look_after(true, {}).message, HasSubstr("accepts new messages"));
  EXPECT_TRUE(there("mq-broker-1"));
  EXPECT_FALSE(there("mq-broker-2"));
}

TEST_F(LeavingSetsTest, OnlyLooksWhenItMayNotAct) {
  EXPECT_EQ(sets.look_after(false, {}).status, Truth::kYes);
  EXPECT_TRUE(there("mq-broker-1"));
  EXPECT_TRUE(there("mq-broker-2"));
}

TEST_F(LeavingSetsTest, KeepsWhatNobodyCanAsk) {
  name_server.go_away();
  EXPECT_EQ(sets.look_after(true, {}).status, Truth::kYes);
  EXPECT_TRUE(there("mq-broker-1"));
  EXPECT_TRUE(there("mq-broker-2"));
}

}  // namespace
}  // namespace gantry::ops
