// SPDX-License-Identifier: Apache-2.0
#include "operator/autoscaling/scaling_spec.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

namespace gantry::ops {
namespace {

using Json = nlohmann::json;

TEST(ScalingSpec, BecomesAScaledObjectThatAsksTheOperator) {
  const CustomResource resource{.name = "billing", .uid = "u"};
  EXPECT_FALSE(scaling_of(Json::object()));
  const auto scaling = scaling_of({{"scaling",
                                    {{"topics", {"orders"}},
                                     {"startFrom", "latest"},
                                     {"target", {{"name", "billing-app"}}},
                                     {"lagPerReplica", 5},
                                     {"ratePerReplica", 0.5},
                                     {"maxWaitSeconds", 9},
                                     {"maxReplicas", 8}}}});
  ASSERT_TRUE(scaling);
  EXPECT_TRUE(scaling->from_latest);
  EXPECT_EQ(scaling->rate_per_replica, 0.5);
  EXPECT_EQ(scaling->wait_max_s, 9);
  EXPECT_EQ(scaling->topics, std::vector<std::string>{"orders"});
  const Json object = scaled_object(resource, *scaling, {.address = "op:1"});
  EXPECT_EQ(object["spec"]["scaleTargetRef"],
            (Json{{"apiVersion", "apps/v1"}, {"kind", "Deployment"}, {"name", "billing-app"}}));
  EXPECT_EQ(object["spec"]["maxReplicaCount"], 8);
  EXPECT_EQ(object["spec"]["pollingInterval"], 30);
  EXPECT_TRUE(
      object.contains("/spec/advanced/horizontalPodAutoscalerConfig/behavior"_json_pointer));
  EXPECT_EQ(scaled_object(resource, {.idle_s = 10}, {})["spec"]["pollingInterval"], 3);
  EXPECT_EQ(
      object["spec"]["triggers"][0]["metadata"],
      (Json{{"scalerAddress", "op:1"}, {"consumerGroup", "billing"}, {"lagPerReplica", "5"}}));
  EXPECT_FALSE(object["spec"]["triggers"][0].contains("authenticationRef"));
  EXPECT_EQ(object["metadata"]["ownerReferences"][0]["uid"], "u");
}

TEST(ScalingSpec, GivesKedaOnlyNumbersThatItCanRead) {
  const Json huge{{"lagPerReplica", INT64_MAX},
                  {"minReplicas", INT64_MAX},
                  {"maxReplicas", INT64_MAX},
                  {"idleSeconds", INT64_MAX}};
  Json spec = scaled_object({}, scaling_of({{"scaling", huge}}).value(), {})["spec"];
  for (const char* field : {"minReplicaCount", "maxReplicaCount", "cooldownPeriod"})
    EXPECT_EQ(spec[field], INT32_MAX) << field;
  EXPECT_EQ(spec["triggers"][0]["metadata"]["lagPerReplica"], "1000000000000");
}

TEST(ScalingSpec, TellsKedaHowToCheckTheOperator) {
  const CustomResource resource{.name = "billing", .uid = "u"};
  const ScalerAccess access{.address = "op:1", .encrypted = true, .ca_secret = "tls"};
  const Json object = scaled_object(resource, {}, access);
  EXPECT_EQ(object["spec"]["triggers"][0]["metadata"]["enableTLS"], "true");
  EXPECT_EQ(object["spec"]["triggers"][0]["authenticationRef"]["name"], "billing");
  const Json authentication = trigger_authentication(resource, access);
  EXPECT_EQ(authentication["metadata"], object["metadata"]);
  EXPECT_EQ(authentication["spec"]["secretTargetRef"][0],
            (Json{{"parameter", "caCert"}, {"name", "tls"}, {"key", "ca.crt"}}));
}

}  // namespace
}  // namespace gantry::ops
