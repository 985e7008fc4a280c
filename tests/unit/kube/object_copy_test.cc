// SPDX-License-Identifier: Apache-2.0
#include "kube/object_copy.h"

#include <gtest/gtest.h>

#include <atomic>
#include <thread>

#include "tests/support/fake_kube_api.h"
#include "tests/support/fake_kube_objects.h"

namespace gantry::kube {
namespace {

using namespace std::chrono_literals;
using Json = nlohmann::json;

const ObjectKind kThings{.api_version = "x/v1", .kind = "Thing", .plural = "things"};

Json thing(const std::string& name) { return {{"metadata", {{"name", name}}}}; }

class ObjectCopyTest : public ::testing::Test {
 protected:
  ObjectCopyTest() {
    api.answer([this](const httplib::Request& request, httplib::Response& response) {
      objects.serve(request, response);
    });
  }
  ~ObjectCopyTest() override { objects.end_watches(); }

  bool wait_until(const std::function<bool(const CopyView&)>& condition) {
    std::unique_lock lock(mutex);
    return changed.wait_for(lock, 10s, [&] { return condition(copy.view()); });
  }

  test::FakeObjects objects;
  test::FakeApi api;
  std::mutex mutex;
  std::condition_variable changed;
  ObjectCopy copy{ApiClient(api.account(), {.retry = {.attempts_max = 1}}),
                  kThings,
                  "shop",
                  [this] {
                    const std::lock_guard lock(mutex);
                    changed.notify_all();
                  },
                  {.pauses = {.first_delay = 1ms, .delay_max = 10ms}}};
};

TEST_F(ObjectCopyTest, FollowsWhatChanges) {
  objects.put("things", thing("a"));
  copy.start();
  ASSERT_TRUE(wait_until([](const CopyView& view) { return view.objects.contains("a"); }));
  EXPECT_TRUE(copy.view().complete);
  objects.put("things", thing("b"));
  ASSERT_TRUE(wait_until([](const CopyView& view) { return view.objects.size() == 2; }));
  objects.remove("things", "a");
  ASSERT_TRUE(wait_until([](const CopyView& view) { return !view.objects.contains("a"); }));
  const auto deleted = copy.take_deleted();
  ASSERT_EQ(deleted.size(), 1U);
  EXPECT_EQ(deleted[0]->name, "a");
  EXPECT_TRUE(copy.take_deleted().empty());
}

TEST_F(ObjectCopyTest, ListsAgainWhenItsPlaceIsForgotten) {
  objects.put("things", thing("a"));
  copy.start();
  ASSERT_TRUE(wait_until([](const CopyView& view) { return view.objects.contains("a"); }));
  objects.forget_history();
  objects.put("things", thing("b"));
  objects.end_watches();
  ASSERT_TRUE(wait_until([](const CopyView& view) { return view.objects.size() == 2; }));
}

TEST_F(ObjectCopyTest, PausesBetweenWatchesThatEndAtOnce) {
  std::atomic<int> watches = 0;
  api.answer([&](const httplib::Request& request, httplib::Response& response) {
    if (request.has_param("watch")) return void(++watches);
    objects.serve(request, response);
  });
  {
    ObjectCopy patient(ApiClient(api.account(), {.retry = {.attempts_max = 1}}), kThings, "shop",
                       [] {}, {.pauses = {.first_delay = 1h, .delay_max = 1h}});
    patient.start();
    for (int i = 0; i < 1000 && watches < 2; ++i) std::this_thread::sleep_for(10ms);
    std::this_thread::sleep_for(200ms);  // time for a third one
  }
  EXPECT_EQ(watches, 2) << "only the first one is repeated at once";
}

TEST_F(ObjectCopyTest, WaitsForAKindThatIsNotInstalledYet) {
  objects.has_kind("things", false);
  copy.start();
  ASSERT_TRUE(wait_until([](const CopyView& view) { return view.no_such_kind; }));
  EXPECT_FALSE(copy.view().complete);
  objects.has_kind("things", true);
  objects.put("things", thing("a"));
  ASSERT_TRUE(wait_until([](const CopyView& view) { return view.objects.contains("a"); }));
  EXPECT_FALSE(copy.view().no_such_kind);
}

TEST_F(ObjectCopyTest, StopsInTheMiddleOfAWatch_WallTime) {
  copy.start();
  ASSERT_TRUE(objects.wait_until([this] { return copy.view().complete; }));
  const auto began = std::chrono::steady_clock::now();
  copy.stop();
  EXPECT_LT(std::chrono::steady_clock::now() - began, 60s) << "it waits for the end of the watch";
}

}  // namespace
}  // namespace gantry::kube
