// SPDX-License-Identifier: Apache-2.0
// When the sources of the scheduler run, in virtual time.
#include "broker/messaging/schedule/scheduler.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "sim/sim_loop.h"
#include "sim/world.h"

namespace gantry::broker {
namespace {

using std::chrono::milliseconds;

class Recorded final : public Scheduler::Source {
 public:
  Recorded(Scheduler& scheduler, sim::World& world) : Source(scheduler), world_(world) {}

  Next first = milliseconds(10), next = milliseconds(5);
  std::vector<std::int64_t> ran_at_ms;

  using Source::active;
  using Source::armed;
  using Source::guard;
  using Source::wake;

 private:
  Next begin() override { return first; }
  Next run() override {
    ran_at_ms.push_back(world_.now_us() / 1000);
    return next;
  }

  sim::World& world_;
};

class SchedulerTest : public ::testing::Test {
 protected:
  void run_until_ms(std::int64_t at_ms) { world_.run_until(at_ms * 1000); }

  sim::World world_{1};
  sim::SimLoop loop_{world_, [](const std::string& why) { ADD_FAILURE() << why; }};
  Scheduler scheduler_{loop_};
  Recorded source_{scheduler_, world_};
};

TEST_F(SchedulerTest, ASourceSaysWhenItRunsNext) {
  scheduler_.start();
  run_until_ms(21);
  EXPECT_EQ(source_.ran_at_ms, (std::vector<std::int64_t>{10, 15, 20}));
}

TEST_F(SchedulerTest, OneThatWaitsRunsWhenItIsWoken) {
  source_.first = source_.next = Scheduler::Source::kWhenWoken;
  scheduler_.start();
  run_until_ms(100);
  EXPECT_TRUE(source_.ran_at_ms.empty());
  EXPECT_FALSE(source_.armed());
  source_.wake(milliseconds(50));
  source_.wake(milliseconds(7));  // replaces the time before
  run_until_ms(200);
  EXPECT_EQ(source_.ran_at_ms, (std::vector<std::int64_t>{107}));
}

TEST_F(SchedulerTest, NothingRunsAfterAStopUntilTheNextStart) {
  scheduler_.start();
  run_until_ms(10);
  int called = 0;
  auto before = source_.guard([&called] { ++called; });
  scheduler_.stop();
  EXPECT_FALSE(source_.active());
  run_until_ms(50);
  scheduler_.start();
  before();
  source_.guard([&called] { called += 10; })();
  run_until_ms(61);
  EXPECT_EQ(source_.ran_at_ms, (std::vector<std::int64_t>{10, 60}));
  EXPECT_EQ(called, 10) << "what waited for something before the stop does not go on";
}

}  // namespace
}  // namespace gantry::broker
