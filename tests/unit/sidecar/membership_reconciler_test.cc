// SPDX-License-Identifier: Apache-2.0
// What a keeper does and says when it cannot follow the plan, with an API server and a broker of
// the test.
#include "sidecar/membership/membership_reconciler.h"

#include <gtest/gtest.h>

#include <future>

#include "fake_pods.h"
#include "fake_set.h"

namespace gantry::sidecar {
namespace {

using namespace std::chrono_literals;

class MembershipReconcilerTest : public ::testing::Test {
 protected:
  MembershipReconcilerTest() {
    pods_api.answer([this](const httplib::Request& request, httplib::Response& response) {
      if (request.method == "DELETE" && change_status == 200) deleted.set_value(request.path);
      response.status = request.method == "GET" ? pod_status : change_status;
      response.set_content(request.path.ends_with("b-0") ? kOwnPod : kStuckPod, "application/json");
    });
    set_api.answer([this](const httplib::Request& request, httplib::Response& response) {
      set.serve(request, response);
    });
  }

  void start(const test::FakeMembers& broker) {
    reconciler.emplace(kube::ApiClient(pods_api.account(), options), "shop", wanted,
                       broker.host_port(), report, registry);
    reconciler->start();
  }
  bool an_event_says(const std::string& one, const std::string& another) {
    return recorder.events.wait_until([&](const auto& events) {
      const std::string text = events.empty() ? "" : events[0]["message"].dump();
      return text.contains(one) && text.contains(another);
    });
  }

  static constexpr const char* kOwnPod =
      R"({"metadata": {"name": "b-0", "uid": "u0", "labels": {"controller-revision-hash": "r0"}}})";
  static constexpr const char* kStuckPod =
      R"({"metadata": {"name": "b-1", "uid": "u1", "labels": {"controller-revision-hash": "r1"}},
          "status": {"conditions": [{"type": "PodScheduled", "reason": "Unschedulable",
                                     "message": "0/1 nodes fit. preemption: none."}]}})";

  std::atomic<int> pod_status = 200, change_status = 200;
  std::promise<std::string> deleted;
  test::FakeStatefulSet set;
  kube::test::FakeApi pods_api, set_api, events_api;
  test::FakePods recorder{events_api};
  test::FakeMembers alone{1}, one_of_three{3};
  metrics::Registry registry{{}};
  kube::ApiClientOptions options{.retry = {.attempts_max = 1}};
  WantedSet wanted{kube::ApiClient(set_api.account(), options), "shop", {"b", 0}, registry};
  WaitingReport report{kube::ApiClient(events_api.account(), options),
                       {.name = "b-0", .name_space = "shop", .uid = ""},
                       "BrokerSetWaits",
                       Cause::kChangePending,
                       [] { return std::string("u0"); },
                       {.delay = 0ms},
                       registry};
  std::optional<MembershipReconciler> reconciler;
};

TEST_F(MembershipReconcilerTest, SaysThatItMayNotReadTheStatefulSet) {
  set.status = 403;
  start(alone);
  EXPECT_TRUE(an_event_says("the StatefulSet cannot be read", "rbac.create=true"));
}

TEST_F(MembershipReconcilerTest, SaysThatItMayNotReadThePods) {
  pod_status = 403;
  start(alone);
  EXPECT_TRUE(an_event_says("the StatefulSet's pods cannot be read", "rbac.create=true"));
}

TEST_F(MembershipReconcilerTest, SaysThatItMayNotReplaceAPod) {
  set.revision_is_new = true;
  change_status = 403;
  start(alone);
  EXPECT_TRUE(an_event_says("b-1 is being replaced, but", "rbac.create=true"));
}

TEST_F(MembershipReconcilerTest, SaysWhyAPodHasNoNode) {
  start(alone);
  EXPECT_TRUE(an_event_says("b-1 (0/1 nodes fit.)", "kubectl delete pvc store-b-1"));
}

TEST_F(MembershipReconcilerTest, SaysThatTooFewReplicasAreNoMajority) {
  one_of_three.silence(0);
  set.replicas = 1;
  start(one_of_three);
  EXPECT_TRUE(an_event_says("not a quorum of 3 voters", "Scale to 3 replicas"));
}

TEST_F(MembershipReconcilerTest, ReplacesItsOwnOutdatedPodIfItsBrokerDoesNotRun) {
  alone.stop();
  start(alone);
  auto path = deleted.get_future();
  ASSERT_EQ(path.wait_for(120s), std::future_status::ready);
  EXPECT_EQ(path.get(), "/api/v1/namespaces/shop/pods/b-0");
}

}  // namespace
}  // namespace gantry::sidecar
