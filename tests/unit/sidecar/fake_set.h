// SPDX-License-Identifier: Apache-2.0
// The StatefulSet b of a FakeApi, and the broker set of its pods.
#pragma once

#include <gtest/gtest.h>
#include <httplib.h>

#include <atomic>
#include <nlohmann/json.hpp>
#include <string>

#include "tests/support/fake_members.h"

namespace gantry::sidecar::test {

// Set between requests.
struct FakeStatefulSet {
  std::atomic<int> replicas = 3;
  std::atomic<int> status = 0;  // answers that to everything about it; 0: serves
  std::atomic<bool> namespace_ends = false, revision_is_new = false;

  void serve(const httplib::Request& request, httplib::Response& response) const {
    using Json = nlohmann::json;
    if (request.path == "/api/v1/namespaces/shop") {
      Json body{{"metadata", {{"name", "shop"}}}};
      if (namespace_ends) body["metadata"]["deletionTimestamp"] = "2020-01-01T00:00:00Z";
      return response.set_content(body.dump(), "application/json");
    }
    EXPECT_EQ(request.path, "/apis/apps/v1/namespaces/shop/statefulsets/b");
    response.status = status == 0 ? 200 : status.load();
    const Json body{
        {"metadata", {{"name", "b"}, {"uid", "s1"}, {"generation", 1}}},
        {"spec", {{"replicas", replicas.load()}, {"updateStrategy", {{"type", "OnDelete"}}}}},
        {"status", {{"observedGeneration", 1}, {"updateRevision", revision_is_new ? "r2" : "r1"}}}};
    response.set_content(status == 0 ? body.dump() : R"({"kind":"Status"})", "application/json");
  }
};

using membership_client::test::FakeMembers;

}  // namespace gantry::sidecar::test
