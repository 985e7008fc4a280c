// SPDX-License-Identifier: Apache-2.0
// The address for clients outside: from what Kubernetes says to what the broker is told.
#include "sidecar/external_address/external_address.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <optional>

#include "fake_broker.h"
#include "fake_pods.h"
#include "sidecar/app.h"
#include "tests/support/log_lines.h"

namespace gantry::sidecar {
namespace {

using Json = nlohmann::json;
using ::testing::HasSubstr;

kube::Service service(const std::string& type, std::uint16_t node_port = 0) {
  return {.type = type, .ports = {{"remoting", {.port = 10911, .node_port = node_port}}}};
}

TEST(ExternalAddress, IsWhereTheServiceIsReached) {
  EXPECT_EQ(fill_in("$HOST:$PORT", place_of(service("NodePort", 30911), "10.0.0.5").value()),
            "10.0.0.5:30911");
  auto balanced = service("LoadBalancer", 30911);
  balanced.load_balancer = "fd00::7";
  EXPECT_EQ(fill_in("$HOST:$PORT", place_of(balanced, "").value()), "[fd00::7]:10911");
  EXPECT_EQ(fill_in("mq-0.example.com:$PORT", place_of(balanced, "").value()),
            "mq-0.example.com:10911");
}

TEST(ExternalAddress, WhatIsMissingIsNamed) {
  const auto obstacle = [](const kube::Service& service) {
    const auto place = place_of(service, "10.0.0.5");
    return place ? "none" : place.error().message;
  };
  EXPECT_THAT(obstacle(service("LoadBalancer")), HasSubstr("does the cluster provide load"));
  EXPECT_THAT(obstacle(service("ClusterIP")), HasSubstr("expected NodePort or LoadBalancer"));
  EXPECT_THAT(obstacle({.type = "NodePort"}), HasSubstr("no port named remoting"));
}

class ExternalAddressLoopTest : public ::testing::Test {
 protected:
  ExternalAddressLoopTest() {
    config.broker_http_address = "http://" + broker.host_port();
    config.http_address = "127.0.0.1";
    config.http_port = 0;
    config.pod_check_interval_ms = 20;
    config.event_delay_ms = 40;
    config.event_interval_ms = 3'600'000;
    config.service_account_path = api.directory().path();
    config.external_service = "leader";
    pods.put("b-0", "u1");
  }
  void start() {
    std::map<std::string, std::string> variables = {
        {"KUBERNETES_SERVICE_HOST", "127.0.0.1"},
        {"KUBERNETES_SERVICE_PORT", std::to_string(api.account().port)},
        {"POD_NAME", "b-0"},
        {"POD_UID", "u1"},
        {"HOST_IP", "10.0.0.5"},
        {"NODE_NAME", "n1"}};
    app.emplace(config, [variables](const char* name) {
      const auto found = variables.find(name);
      return found == variables.end() ? std::string() : found->second;
    });
    const auto started = app->start();
    ASSERT_TRUE(started) << started.error().message;
  }
  void put_service(const std::string& type, const Json& ingress = Json::array()) {
    const Json port = {{"name", "remoting"}, {"port", 10911}, {"nodePort", 30911}};
    pods.put_object("leader", {{"spec", {{"type", type}, {"ports", {port}}}},
                               {"status", {{"loadBalancer", {{"ingress", ingress}}}}}});
  }

  testing::LogLines lines;
  kube::test::FakeApi api;
  test::FakePods pods{api};
  test::FakeBroker broker;
  config::SidecarConfig config;
  std::optional<SidecarApp> app;  // the first to end
};

TEST_F(ExternalAddressLoopTest, TheBrokerIsToldAgainWhenItHasForgotten) {
  put_service("NodePort");
  start();
  EXPECT_TRUE(broker.wait_for_external_address("10.0.0.5:30911"));
  broker.forget_external_address();
  EXPECT_TRUE(broker.wait_for_external_address("10.0.0.5:30911"));
}

TEST_F(ExternalAddressLoopTest, AnotherAddressOfTheNodeIsReadFromIt) {
  config.external_node_address = "ExternalIP";
  put_service("NodePort");
  const Json address = {{"type", "ExternalIP"}, {"address", "203.0.113.5"}};
  pods.put_object("n1", {{"status", {{"addresses", {address}}}}});
  start();
  EXPECT_TRUE(broker.wait_for_external_address("203.0.113.5:30911"));
}

TEST_F(ExternalAddressLoopTest, AnEventSaysThatThereIsNoneYet) {
  put_service("LoadBalancer");
  start();
  ASSERT_TRUE(pods.events.wait_until([](const auto& all) { return all.size() == 1; }));
  EXPECT_EQ(pods.events.all()[0]["reason"], "NoExternalAddress");
  EXPECT_THAT(pods.events.all()[0]["message"].get<std::string>(),
              HasSubstr("does the cluster provide load balancers?"));
  put_service("LoadBalancer", {{{"hostname", "lb.example.com"}}});
  EXPECT_TRUE(broker.wait_for_external_address("lb.example.com:10911"));
}

}  // namespace
}  // namespace gantry::sidecar
