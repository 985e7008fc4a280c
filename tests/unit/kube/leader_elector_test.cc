// SPDX-License-Identifier: Apache-2.0
#include "kube/leader_elector.h"

#include <gtest/gtest.h>

#include <atomic>

#include "tests/support/fake_kube_api.h"
#include "tests/support/fake_kube_objects.h"

namespace gantry::kube {
namespace {

using namespace std::chrono_literals;
using Json = nlohmann::json;

class LeaderElectorTest : public ::testing::Test {
 protected:
  LeaderElectorTest() {
    api.answer([this](const httplib::Request& request, httplib::Response& response) {
      objects.serve(request, response);
    });
  }
  std::unique_ptr<LeaderElector> keeper(const std::string& holder,
                                        std::chrono::milliseconds duration = 60s) {
    return std::make_unique<LeaderElector>(
        ApiClient(api.account(), {.retry = {.attempts_max = 1}}), "shop",
        LeaseOptions{.name = "l", .holder = holder, .duration = duration, .interval = 5ms},
        [this] { ++gained; });
  }
  bool holder_becomes(const std::string& holder) {
    return objects.wait_for("leases", "l", [&](const Json& lease) {
      return lease.is_object() && lease["spec"]["holderIdentity"] == holder;
    });
  }
  bool wait_for_looks(std::size_t more) {
    const std::size_t before = requests_now();
    return objects.wait_until([&, before] { return requests_now() >= before + more; });
  }
  std::size_t requests_now() { return api.requests().size(); }

  test::FakeObjects objects;
  test::FakeApi api;
  std::atomic<int> gained = 0;
};

TEST_F(LeaderElectorTest, OneHoldsItAndGivesItBack) {
  const auto a = keeper("a");
  a->start();
  ASSERT_TRUE(holder_becomes("a"));
  const auto b = keeper("b");
  b->start();
  ASSERT_TRUE(wait_for_looks(20));
  EXPECT_TRUE(a->held());
  EXPECT_FALSE(b->held());
  a->stop();
  EXPECT_FALSE(a->held());
  ASSERT_TRUE(holder_becomes("b"));
  EXPECT_EQ(objects.get("leases", "l")["spec"]["leaseTransitions"], 1);
}

TEST_F(LeaderElectorTest, TakesOverWhatNobodyRenews) {
  objects.put("leases", {{"metadata", {{"name", "l"}}},
                         {"spec", {{"holderIdentity", "dead"}, {"leaseTransitions", 4}}}});
  const auto a = keeper("a", 100ms);
  a->start();
  ASSERT_TRUE(holder_becomes("a"));
  EXPECT_EQ(objects.get("leases", "l")["spec"]["leaseTransitions"], 5);
}

TEST_F(LeaderElectorTest, IsNotHeldAnyMoreWhenItCannotBeRenewed) {
  const auto a = keeper("a", 300ms);
  a->start();
  ASSERT_TRUE(holder_becomes("a"));
  objects.has_kind("leases", false);
  ASSERT_TRUE(objects.wait_until([&] { return !a->held(); }));
}

}  // namespace
}  // namespace gantry::kube
