// SPDX-License-Identifier: Apache-2.0
#include "operator/autoscaling/group_scaling.h"

#include <gtest/gtest.h>

#include <map>
#include <nlohmann/json.hpp>

#include "tests/support/fake_kube_api.h"
#include "tests/support/fake_kube_objects.h"
#include "tests/unit/operator/fake_leader.h"
#include "tests/unit/sidecar/stepped_clock.h"

namespace gantry::ops {
namespace {

using Code = protocol::RequestCode;

using Json = nlohmann::json;

class GroupScalingTest : public ::testing::Test {
 protected:
  GroupScalingTest() {
    api.answer([this](const httplib::Request& request, httplib::Response& response) {
      objects.serve(request, response);
    });
    lags.put("billing", {});
  }
  Condition look_after(const std::string& name, const std::vector<BrokerSet>& sets = {}) {
    CustomResource resource{.name = name,
                            .name_space = "shop",
                            .uid = "ours",
                            .spec = {{"scaling",
                                      {{"topics", {"orders"}},
                                       {"startFrom", "latest"},
                                       {"target", {{"name", "app"}}}}}},
                            .status = status};
    if (!cluster.empty()) resource.spec["cluster"] = cluster;
    const auto besides = scaling.look_after(resource, name, sets, {});
    status = besides.more;
    settled = besides.settled;
    return besides.conditions.empty() ? Condition() : besides.conditions.front();
  }

  Json status = Json::object();  // as the last look left it
  std::string cluster;
  bool settled = false;  // likewise
  kube::test::FakeObjects objects;
  kube::test::FakeApi api;
  kube::ApiClient client{api.account(), {}};
  client::Connections connections{{}};
  sidecar::test::SteppedClock clock;
  kube::test::ScratchDirectory mounted;
  LagCache lags;
  GroupScaling scaling{client,
                       connections,
                       {.address = "op:1",
                        .encrypted = true,
                        .ca_secret = "tls",
                        .ca_file = mounted.path() + "/ca.crt"},
                       lags,
                       clock};
};

TEST_F(GroupScalingTest, AsksKedaWithACertificate) {
  EXPECT_EQ(look_after("billing").reason, "WaitingForKeda");
  EXPECT_EQ(objects.get("scaledobjects", "billing")["spec"]["triggers"][0]["authenticationRef"],
            (Json{{"name", "billing"}}));
  EXPECT_EQ(
      objects.get("triggerauthentications", "billing")["metadata"]["ownerReferences"][0]["uid"],
      "ours");
  EXPECT_EQ(look_after("billing").reason, "WaitingForKeda") << "what is its own is no obstacle";
}

// KEDA may have looked before its target was there.
TEST_F(GroupScalingTest, LooksAgainSoonWhenKedaRefuses) {
  EXPECT_EQ(look_after("billing").reason, "WaitingForKeda");
  EXPECT_FALSE(settled);
  Json object = objects.get("scaledobjects", "billing");
  object["status"]["conditions"] = {
      {{"type", "Ready"}, {"status", "False"}, {"message", "no such target"}}};
  objects.put("scaledobjects", object);
  EXPECT_EQ(look_after("billing").message, "no such target [GTY-607]");
  EXPECT_FALSE(settled);
}

TEST_F(GroupScalingTest, IsTrueOnlyWhileKedaAndItsAutoscalerScale) {
  const auto report = [&](const char* kind, const char* name, const char* type, const char* value,
                          const char* reason = "") {
    Json conditions = Json::array({{{"type", type}, {"status", value}, {"reason", reason}}});
    if (std::string_view(type) == "Paused")
      conditions.push_back({{"type", "Ready"}, {"status", "True"}});
    const kube::ObjectKind object{.api_version = "any/v1", .kind = "Any", .plural = kind};
    const Json patch{{"status", {{"conditions", conditions}, {"hpaName", "hpa"}}}};
    EXPECT_TRUE(kube::Objects(client, object, "shop").apply_status(name, patch.dump(), "keda"));
    return look_after("billing").reason;
  };
  constexpr const char* kAutoscalers = "horizontalpodautoscalers";
  EXPECT_EQ(look_after("billing").status, Truth::kNo) << "only KEDA's CRDs are installed";
  EXPECT_EQ(report("scaledobjects", "billing", "Ready", "Unknown"), "WaitingForKeda");
  EXPECT_EQ(report("scaledobjects", "billing", "Ready", "True"), "AutoscalerFails")
      << "it is missing";
  objects.put(kAutoscalers, {{"metadata", {{"name", "hpa"}}}});
  EXPECT_EQ(report(kAutoscalers, "hpa", "ScalingActive", "False", "FailedGetExternalMetric"),
            "AutoscalerFails");
  EXPECT_EQ(report(kAutoscalers, "hpa", "AbleToScale", "False", "FailedGetScale"),
            "AutoscalerFails");
  EXPECT_EQ(report(kAutoscalers, "hpa", "ScalingActive", "False", "ScalingDisabled"),
            "ScaledByKeda");
  EXPECT_EQ(report(kAutoscalers, "hpa", "ScalingActive", "True"), "ScaledByKeda");
  EXPECT_TRUE(settled);
  EXPECT_EQ(report("scaledobjects", "billing", "Paused", "True"), "KedaPaused");
}

TEST_F(GroupScalingTest, IsFalseWhenKedaStartsNoConsumerForALag) {
  std::int64_t lag = 0;
  const auto after_a_minute = [&] {
    lags.put("billing", {.figures = {.lag = lag}});
    clock.advance(std::chrono::minutes(1));
    return look_after("billing").reason;
  };
  after_a_minute();
  ASSERT_TRUE(
      kube::Objects(client, {.plural = "scaledobjects"}, "shop")
          .apply_status(
              "billing",
              R"({"status": {"hpaName": "hpa", "conditions": [{"type": "Ready", "status": "True"}]}})",
              "keda"));
  objects.put("horizontalpodautoscalers", Json::parse(R"({"metadata": {"name": "hpa"}, "status":
      {"conditions": [{"type": "ScalingActive", "status": "False", "reason": "ScalingDisabled"}]}})"));
  for (int i = 0; i < 2; ++i) EXPECT_EQ(after_a_minute(), "ScaledByKeda");
  lag = 1;
  EXPECT_EQ(after_a_minute(), "ScaledByKeda");
  EXPECT_EQ(after_a_minute(), "WaitingForKeda");
  lag = 0;
  EXPECT_EQ(after_a_minute(), "ScaledByKeda");

  lags.put("billing", {.figures = {.missing = "b is down"}});
  const Condition partly = look_after("billing", {{.name = "b"}});
  EXPECT_EQ(std::pair(partly.status, partly.reason),
            std::pair(Truth::kYes, std::string("SetMissing")));
  EXPECT_TRUE(partly.message.ends_with("b is down"));
  lags.put("billing", {.problem = "all are down"});
  EXPECT_EQ(look_after("billing").reason, "LagUnknown");
  EXPECT_FALSE(status.contains("lag"));
}

// A status that changed in every pass would start the next one.
TEST_F(GroupScalingTest, RefreshesTheFiguresOnlyNowAndThen) {
  lags.put("billing", {.figures = {.lag = 9, .arrivals = 0.12345, .observed_rate = 123.4},
                       .wanted = {.replicas = 8, .limited_by = ReplicaLimit::kQueues}});
  look_after("billing");
  Json wanted{{"lag", 9},
              {"arrivalsPerSecond", 0.123},
              {"wantedReplicas", 8},
              {"limitedBy", "Queues"},
              {"observedRatePerReplica", 123},
              {"started", true},
              {"scaledObject", "billing"}};
  EXPECT_EQ(status, wanted);
  lags.put("billing", {.figures = {.arrivals = 0}});
  look_after("billing");
  EXPECT_EQ(status, wanted);
  clock.advance(std::chrono::seconds(30));
  look_after("billing");
  wanted.update({{"lag", 0}, {"arrivalsPerSecond", 0}, {"wantedReplicas", 0}});
  wanted.erase("limitedBy");
  EXPECT_EQ(status, wanted);
}

TEST_F(GroupScalingTest, ACopiedSecretStillServesIfTheCaCannotBePublished) {
  cluster = "mq/mq";
  const auto expect_secret = [&] {
    EXPECT_EQ(look_after("billing").reason, "WaitingForKeda");
    Json spec = objects.get("triggerauthentications", "billing")["spec"];
    EXPECT_EQ(spec["secretTargetRef"][0]["name"], "tls");
    EXPECT_FALSE(spec.contains("configMapTargetRef"));
  };
  expect_secret();  // ca.crt is not mounted
  mounted.write("ca.crt", "first");
  api.answer([this](const httplib::Request& request, httplib::Response& response) {
    if (!request.path.ends_with("/configmaps")) return objects.serve(request, response);
    response.status = 403;
  });
  expect_secret();
}

TEST_F(GroupScalingTest, AGroupInAnotherNamespaceGetsEachCaInAConfigMap) {
  cluster = "mq/mq";
  for (const char* ca : {"first", "first", "renewed"}) {
    mounted.write("ca.crt", ca);
    EXPECT_EQ(look_after("billing").reason, "WaitingForKeda");
    Json spec = objects.get("triggerauthentications", "billing")["spec"];
    EXPECT_FALSE(spec.contains("secretTargetRef"));
    EXPECT_EQ(objects.get("configmaps", spec["configMapTargetRef"][0]["name"])["data"]["ca.crt"],
              ca);
  }
}

TEST_F(GroupScalingTest, LeavesAloneWhatOthersHaveMade) {
  for (const char* kind : {"scaledobjects", "triggerauthentications"}) {
    objects.put(kind, {{"metadata", {{"name", kind}}}, {"spec", "theirs"}});
    EXPECT_EQ(look_after(kind).reason, "NameTaken");
    EXPECT_EQ(objects.get(kind, kind)["spec"], "theirs");
  }
}

// Nobody knows a new group's topics before its first consumer, which is asked for by its lag.
TEST_F(GroupScalingTest, StoresWhereANewGroupBeginsAndNewQueuesFromTheirFirstMessage) {
  using protocol::Command;
  std::map<std::string, std::string> committed;  // by queue
  test::FakeLeader leader;
  protocol::TopicConfig topic;
  topic.topic_name = "orders";
  const auto has_queues = [&](int count) {
    topic.read_queue_nums = count;
    leader.on(Code::kGetTopicConfig, gantry::test::with_body(topic.to_json()));
  };
  leader.on(Code::kQueryConsumerOffset, [&](const Command& request) {
    const auto found = committed.find(std::string(request.find("queueId").value()));
    return found == committed.end()
               ? gantry::test::refuse(protocol::ResponseCode::kQueryNotFound, "none")
               : Command::response(0).with("offset", found->second);
  });
  leader.on(Code::kGetMinOffset, Command::response(0).with("offset", 2));
  leader.on(Code::kGetMaxOffset, Command::response(0).with("offset", 9));
  leader.on(Code::kUpdateConsumerOffset, [&](const Command& request) {
    committed[std::string(request.find("queueId").value())] = request.find("commitOffset").value();
    return Command::response(0);
  });
  const std::vector<BrokerSet> sets{{.name = "broker-0", .leader = leader.address()}};

  has_queues(1);
  EXPECT_EQ(look_after("billing", sets).reason, "WaitingForKeda");
  has_queues(2);
  EXPECT_EQ(look_after("billing", sets).reason, "WaitingForKeda");
  EXPECT_EQ(committed["0"], "9") << "startFrom: latest";
  EXPECT_EQ(committed["1"], "2") << "it came later";
  EXPECT_EQ(leader.asked(Code::kUpdateConsumerOffset), 2U);
}

}  // namespace
}  // namespace gantry::ops
