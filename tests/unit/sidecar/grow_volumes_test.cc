// SPDX-License-Identifier: Apache-2.0
#include "sidecar/hooks/grow_volumes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "tests/support/fake_kube_api.h"
#include "tests/support/fake_kube_objects.h"

namespace gantry::sidecar {
namespace {

using Json = nlohmann::json;
using ::testing::HasSubstr;

class GrowVolumesTest : public ::testing::Test {
 protected:
  GrowVolumesTest() {
    api.answer([this](const httplib::Request& request, httplib::Response& response) {
      objects.serve(request, response);
    });
    objects.put(
        "statefulsets",
        {{"metadata", {{"name", "b"}}},
         {"spec",
          {{"replicas", 3}, {"volumeClaimTemplates", {{{"metadata", {{"name", "store"}}}}}}}}});
  }
  ~GrowVolumesTest() override { objects.end_watches(); }

  void add_claim(const std::string& name) {
    objects.put(
        "persistentvolumeclaims",
        {{"metadata", {{"name", name}}},
         {"spec",
          {{"storageClassName", "fast"}, {"resources", {{"requests", {{"storage", "20Gi"}}}}}}}});
  }
  Json spec(const std::string& claim) const {
    return objects.get("persistentvolumeclaims", claim)["spec"];
  }

  kube::test::FakeObjects objects;
  kube::test::FakeApi api;
};

TEST_F(GrowVolumesTest, EnlargesClaimsAndTakesTheStatefulSetAway) {
  for (const char* name : {"store-b-0", "store-b-2", "store-b-3", "store-c-0"}) add_claim(name);
  const auto done = grow_volumes(api.account(), {"b=40Gi"});
  ASSERT_TRUE(done) << done.error().message;
  EXPECT_EQ(*done, "3 claims of b are being expanded to 40Gi");
  for (const char* name : {"store-b-0", "store-b-2", "store-b-3"}) {
    EXPECT_EQ(spec(name), Json::parse(R"({"storageClassName": "fast",
                                          "resources": {"requests": {"storage": "40Gi"}}})"));
  }
  EXPECT_EQ(spec("store-c-0")["resources"]["requests"]["storage"], "20Gi");
  EXPECT_TRUE(objects.get("statefulsets", "b").is_null());
  const auto requests = api.requests();
  const auto removal = std::ranges::find(requests, "DELETE", &httplib::Request::method);
  ASSERT_NE(removal, requests.end());
  EXPECT_EQ(removal->get_param_value("propagationPolicy"), "Orphan") << "its pods would end";
  // Once more, as after a failure of what comes next.
  EXPECT_TRUE(grow_volumes(api.account(), {"b=40Gi"}));
}

TEST_F(GrowVolumesTest, KeepsTheStatefulSetWhenAVolumeCannotGrow) {
  add_claim("store-b-0");
  api.answer([this](const httplib::Request& request, httplib::Response& response) {
    if (request.method != "PATCH") return objects.serve(request, response);
    response.status = 403;
    response.set_content(R"({"kind": "Status", "message": "the storageclass must support resize"})",
                         "application/json");
  });
  const auto done = grow_volumes(api.account(), {"b=40Gi"});
  ASSERT_FALSE(done);
  EXPECT_THAT(done.error().message, HasSubstr("must support resize"));
  EXPECT_FALSE(objects.get("statefulsets", "b").is_null());
}

TEST_F(GrowVolumesTest, NamesWhatItCannotRead) {
  for (const char* entry : {"b", "b=", "=40Gi", "B/x=40Gi"}) {
    const auto done = grow_volumes(api.account(), {entry});
    ASSERT_FALSE(done) << entry;
    EXPECT_THAT(done.error().message, HasSubstr("expected NAME=SIZE"));
  }
}

}  // namespace
}  // namespace gantry::sidecar
