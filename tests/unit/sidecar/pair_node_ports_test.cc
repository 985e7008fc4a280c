// SPDX-License-Identifier: Apache-2.0
#include "sidecar/hooks/pair_node_ports.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "tests/support/fake_kube_api.h"
#include "tests/support/fake_kube_objects.h"

namespace gantry::sidecar {
namespace {

using Json = nlohmann::json;
using ::testing::HasSubstr;

class PairNodePortsTest : public ::testing::Test {
 protected:
  PairNodePortsTest() {
    api.answer([this](const httplib::Request& request, httplib::Response& response) {
      if (request.method != "PUT" || refusal == 0) return objects.serve(request, response);
      response.status = refusal;
      response.set_content(R"({"kind": "Status", "message": "port is already allocated"})",
                           "application/json");
    });
    objects.put("services", Json::parse(R"({"metadata": {"name": "b"}, "spec": {"ports": [
        {"name": "remoting", "port": 10911, "nodePort": 31000},
        {"name": "fast", "port": 10909, "nodePort": 32000},
        {"name": "grpc", "port": 8081, "nodePort": 30500}]}})"));
  }
  ~PairNodePortsTest() override { objects.end_watches(); }

  std::vector<int> node_ports() const {
    const Json service = objects.get("services", "b");
    std::vector<int> ports;
    for (const Json& port : service["spec"]["ports"]) ports.push_back(port["nodePort"]);
    return ports;
  }

  std::atomic<int> refusal{0};  // the status with which changes are answered
  kube::test::FakeObjects objects;
  kube::test::FakeApi api;
};

TEST_F(PairNodePortsTest, MovesOnlyTheFastPortAndOnlyOnce) {
  EXPECT_EQ(pair_node_ports(api.account(), {"b"}).value_or(""),
            "b serves the VIP channel at node port 30998");
  EXPECT_EQ(node_ports(), (std::vector{31000, 30998, 30500}));
  refusal = 403;
  EXPECT_TRUE(pair_node_ports(api.account(), {"b"}));
}

TEST_F(PairNodePortsTest, APortThatIsTakenGivesAnEventAndNoFailure) {
  refusal = 422;
  EXPECT_TRUE(pair_node_ports(api.account(), {"b"}));
  const auto requests = api.requests();
  const auto posted = std::ranges::find(requests, "POST", &httplib::Request::method);
  ASSERT_NE(posted, requests.end());
  const Json event = Json::parse(posted->body);
  EXPECT_EQ(event["involvedObject"]["kind"], "Service");
  EXPECT_THAT(event["message"].get<std::string>(),
              HasSubstr("(port is already allocated). Set external.nodePorts"));
}

TEST_F(PairNodePortsTest, FailsOnAnythingElse) {
  refusal = 403;
  objects.put("services", Json::parse(R"({"metadata": {"name": "inner"}, "spec": {}})"));
  for (const char* name : {"b", "inner", "missing", "B/x"}) {
    EXPECT_FALSE(pair_node_ports(api.account(), {name})) << name;
  }
}

}  // namespace
}  // namespace gantry::sidecar
