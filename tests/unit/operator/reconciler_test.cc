// SPDX-License-Identifier: Apache-2.0
// The whole operator against an API server in this process, without brokers.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "http/http_client.h"
#include "operator/app.h"
#include "tests/support/fake_kube_api.h"
#include "tests/support/fake_kube_events.h"
#include "tests/support/fake_kube_objects.h"
#include "tests/support/metrics_page.h"

namespace gantry::ops {
namespace {

using Json = nlohmann::json;
using ::testing::HasSubstr;

class OperatorTest : public ::testing::Test {
 protected:
  OperatorTest() {
    api.answer([this](const httplib::Request& request, httplib::Response& response) {
      if (!events.serve(request, response)) objects.serve(request, response);
    });
    objects.put("configmaps", {{"metadata", {{"name", "mq-operator"}}}});
  }
  ~OperatorTest() override { objects.end_watches(); }

  std::unique_ptr<OperatorApp> start(const std::string& pod, bool managed = false) {
    config::OperatorConfig config;
    config.cluster_resource = "mq";
    config.owner_config_map = "mq-operator";
    config.managed = managed;
    config.allowed_namespaces = {"team"};
    config.namesrv_addr = {"127.0.0.1:1"};
    config.broker_names = {"broker-0"};
    config.check_interval_ms = 100;
    config.http_address = "127.0.0.1";
    config.http_port = 0;
    config.scaler_port = 0;
    config.service_account_path = api.directory().path();
    const std::string port = std::to_string(api.account().port);
    auto app = std::make_unique<OperatorApp>(config, [pod, port](const char* name) -> std::string {
      const std::map<std::string, std::string> all{{"POD_NAME", pod},
                                                   {"KUBERNETES_SERVICE_HOST", "127.0.0.1"},
                                                   {"KUBERNETES_SERVICE_PORT", port}};
      const auto found = all.find(name);
      return found == all.end() ? "" : found->second;
    });
    const auto started = app->start();
    EXPECT_TRUE(started) << started.error().message;
    return app;
  }

  kube::test::FakeObjects objects;
  kube::test::FakeEvents events;
  kube::test::FakeApi api;
};

TEST_F(OperatorTest, ShowsAClusterThatCannotBeReached) {
  const auto app = start("p");
  const auto says = [](const char* reason) {
    return [reason](const Json& object) {
      return object.is_object() && object.contains("status") &&
             object["status"]["conditions"][0]["reason"] == reason;
    };
  };
  ASSERT_TRUE(objects.wait_for("gantryclusters", "mq", says("NoNameServer")));
  EXPECT_EQ(objects.get("gantryclusters", "mq")["metadata"]["ownerReferences"][0]["name"],
            "mq-operator");
  objects.put("gantrytopics", {{"metadata", {{"name", "orders"}}}, {"spec", Json::object()}});
  ASSERT_TRUE(objects.wait_for("gantrytopics", "orders", says("ClusterUnavailable")));
  EXPECT_THAT(objects.get("gantrytopics", "orders")["status"]["conditions"][0]["message"]
                  .get<std::string>(),
              HasSubstr("127.0.0.1:1"));
}

TEST_F(OperatorTest, ExposesWhatIsDocumented) {
  const auto app = start("p");
  ASSERT_TRUE(objects.wait_for("gantryclusters", "mq", [](const Json& object) {
    return object.is_object() && object.contains("status");
  }));
  const auto page = http::send(
      {.host_port = "127.0.0.1:" + std::to_string(app->http_port()), .path = "/metrics"});
  ASSERT_TRUE(page) << page.error().message;
  auto expected =
      gantry::testing::documented(GANTRY_SOURCE_DIR "/docs/reference/metrics.md", "Operator");
  // No group scales. The integration tests autoscaling.* check these.
  std::erase_if(expected, [](const auto& entry) {
    return entry.first.starts_with("gantry_operator_group_");
  });
  expected.erase("gantry_operator_majority_colocated");  // no broker set is known
  expected.erase("gantry_operator_backup_age_seconds");  // no backups
  std::map<std::string, std::string> exposed;
  for (const auto& [name, family] : gantry::testing::families(page->body)) {
    exposed[name] = family.type;
  }
  EXPECT_EQ(exposed, expected);
}

TEST_F(OperatorTest, WritesOnlyTheStatusOfADeclaredCluster) {
  const auto app = start("p", true);
  ASSERT_TRUE(objects.wait_for("leases", "mq-operator",
                               [](const Json& lease) { return lease.is_object(); }));
  objects.put("gantryclusters", {{"metadata", {{"name", "mq"}}}, {"spec", Json::object()}});
  objects.put("gantrytopics", {{"metadata", {{"name", "t"}, {"namespace", "team"}}},
                               {"spec", {{"cluster", "shop/mq"}}}});
  ASSERT_TRUE(objects.wait_for("gantrytopics", "team/t",
                               [](const Json& topic) { return topic.contains("status"); }));
  const Json status = objects.get("gantryclusters", "mq")["status"];
  EXPECT_TRUE(status.contains("updated"));
  EXPECT_FALSE(status.contains("observedGeneration"));
  EXPECT_THAT(objects.requests(), ::testing::Not(::testing::Contains("PATCH gantryclusters/mq")));
}

TEST_F(OperatorTest, WaitsForItsKinds) {
  for (const char* kind : {"gantryclusters", "gantrytopics", "gantryconsumergroups"}) {
    objects.has_kind(kind, false);
  }
  const auto app = start("p");
  ASSERT_TRUE(objects.wait_for("leases", "mq-operator", [](const Json& lease) {
    return lease.is_object() && lease["spec"]["holderIdentity"] == "p";
  }));
  for (const char* kind : {"gantryclusters", "gantrytopics", "gantryconsumergroups"}) {
    objects.has_kind(kind, true);
  }
  EXPECT_TRUE(objects.wait_for("gantryclusters", "mq",
                               [](const Json& object) { return object.is_object(); }));
}

}  // namespace
}  // namespace gantry::ops
