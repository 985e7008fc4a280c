// SPDX-License-Identifier: Apache-2.0
#include "runtime/deferred_work_queue.h"

#include <gtest/gtest.h>

#include <string>

#include "shard_test_util.h"

namespace gantry::runtime {
namespace {

// Three tasks wait, each of which posts an ordinary task. Returns the order in which all have run.
std::string order_of_tasks(std::chrono::microseconds per_iteration) {
  std::string order;
  Event done;
  Shard shard("test");
  shard.post([&] {
    DeferredWorkQueue deferred_work(shard, per_iteration);  // its tasks outlive it
    for (const char name : {'a', 'b', 'c'}) {
      deferred_work.add([&, name] {
        order += name;
        shard.post([&, name] {
          order += '.';
          if (name == 'c') done.set();
        });
      });
    }
  });
  shard.start();
  EXPECT_TRUE(done.wait());
  return order;
}

TEST(OvertimeTest, OthersRunBetweenTasksThatUseUpTheTime) {
  EXPECT_EQ(order_of_tasks(std::chrono::microseconds(0)), "a.b.c.");
}

TEST(OvertimeTest, ShortTasksShareATurn) {
  EXPECT_EQ(order_of_tasks(std::chrono::hours(1)), "abc...");
}

}  // namespace
}  // namespace gantry::runtime
