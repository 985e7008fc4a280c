// SPDX-License-Identifier: Apache-2.0
#include "sidecar/membership/lost_volume.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <mutex>
#include <nlohmann/json.hpp>

#include "stepped_clock.h"
#include "tests/support/fake_kube_api.h"

namespace gantry::sidecar {
namespace {

using Json = nlohmann::json;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr const char* kClaimPath = "/api/v1/namespaces/shop/persistentvolumeclaims/store-b-2";
constexpr const char* kVolumePath = "/api/v1/persistentvolumes/pv";

class LostVolumeTest : public ::testing::Test {
 protected:
  LostVolumeTest() {
    put(kClaimPath, R"({"kind": "PersistentVolumeClaim", "metadata": {"uid": "c"},
                        "spec": {"volumeName": "pv"}})");
    tie_volume("matchExpressions", "kubernetes.io/hostname");
    api_.answer([this](const httplib::Request& request, httplib::Response& response) {
      const std::lock_guard lock(mutex_);
      if (request.method != "GET") changes_.push_back(request.method + " " + request.body);
      const auto found = objects_.find(request.target);
      response.status = found == objects_.end() ? 404 : request.method == refused_ ? 403 : 200;
      response.set_content(response.status == 200 ? found->second : "{}", "application/json");
    });
  }

  void put(const std::string& path, std::string json) {
    const std::lock_guard lock(mutex_);
    objects_[path] = std::move(json);
  }
  void tie_volume(const char* how, const char* key) {
    Json volume{{"kind", "PersistentVolume"}, {"metadata", {{"uid", "v"}}}};
    volume["spec"]["nodeAffinity"]["required"]["nodeSelectorTerms"][0][how][0] = {
        {"key", key}, {"operator", "In"}, {"values", {"n2"}}};
    put(kVolumePath, volume.dump());
  }
  void nodes(const char* items, const char* by = "labelSelector=kubernetes.io%2Fhostname") {
    put(std::string("/api/v1/nodes?") + by + "%3Dn2",
        std::string(R"({"kind": "NodeList", "items": )") + items + "}");
  }
  void refuse(const char* method) {
    const std::lock_guard lock(mutex_);
    refused_ = method;
  }
  // The result of looks that are ten seconds apart. Empty: the pod may be deleted.
  std::string obstacle(int looks = 7) {
    while (--looks > 0 && !lost_.free("store-b-2")) clock.advance(std::chrono::seconds(10));
    if (looks > 0) return "";
    const auto freed = lost_.free("store-b-2");
    return freed ? "" : freed.error().message;
  }
  std::vector<std::string> changes() {
    const std::lock_guard lock(mutex_);
    return changes_;
  }

  test::SteppedClock clock;

 private:
  std::mutex mutex_;
  std::map<std::string, std::string> objects_;
  std::vector<std::string> changes_;
  std::string refused_;
  kube::test::FakeApi api_;
  kube::ApiClient client_{api_.account(), {.retry = {.attempts_max = 1}}};
  LostVolume lost_{kube::Volumes(client_, "shop"), clock};
};

TEST_F(LostVolumeTest, KeepsTheVolumeAndThenDeletesTheClaim) {
  nodes("[]");
  EXPECT_THAT(obstacle(), IsEmpty());
  EXPECT_THAT(
      changes(),
      ElementsAre(
          R"(PATCH {"metadata":{"uid":"v"},"spec":{"persistentVolumeReclaimPolicy":"Retain"}})",
          R"(DELETE {"preconditions":{"uid":"c"}})"));
}

TEST_F(LostVolumeTest, ChangesNothingUnlessItKnowsThatTheNodeIsGone) {
  EXPECT_THAT(obstacle(), HasSubstr("/api/v1/nodes"));
  nodes("[{}]");
  EXPECT_EQ(obstacle(), "the node n2 still exists");
  nodes("[]");
  tie_volume("matchFields", "metadata.name");
  nodes("[{}]", "fieldSelector=metadata.name");
  EXPECT_EQ(obstacle(), "the node n2 still exists");
  tie_volume("matchExpressions", "topology.kubernetes.io/zone");
  EXPECT_THAT(obstacle(), HasSubstr("not tied to one node"));
  put(kClaimPath, R"({"kind": "PersistentVolumeClaim"})");
  EXPECT_THAT(obstacle(), HasSubstr("has no volume yet"));
  EXPECT_THAT(changes(), IsEmpty());
}

TEST_F(LostVolumeTest, TheNodeMustBeMissingAtEveryLookOfAMinute) {
  nodes("[]");
  EXPECT_THAT(obstacle(5), HasSubstr("less than a minute"));
  nodes("[{}]");
  EXPECT_THAT(obstacle(1), HasSubstr("still exists"));
  nodes("[]");
  EXPECT_THAT(obstacle(5), HasSubstr("less than a minute"));
  clock.advance(std::chrono::hours(1));  // another member has led meanwhile
  EXPECT_THAT(obstacle(5), HasSubstr("less than a minute"));
  EXPECT_THAT(changes(), IsEmpty());
}

TEST_F(LostVolumeTest, TheClaimStaysIfTheVolumeCannotBeKept) {
  nodes("[]");
  refuse("PATCH");
  EXPECT_THAT(obstacle(), HasSubstr("403"));
  EXPECT_THAT(changes(), ElementsAre(HasSubstr("PATCH")));
}

TEST_F(LostVolumeTest, GoesOnWhereAnotherSidecarHasStopped) {
  put(kClaimPath, R"({"kind": "PersistentVolumeClaim", "metadata": {"deletionTimestamp": "t"}})");
  EXPECT_THAT(obstacle(), IsEmpty());
  EXPECT_THAT(changes(), IsEmpty());
}

}  // namespace
}  // namespace gantry::sidecar
