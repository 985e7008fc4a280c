// SPDX-License-Identifier: Apache-2.0
// In which order the pulls of consumers that are far behind run, and what runs between them.
#include <gtest/gtest.h>

#include <set>
#include <string>

#include "broker/common/backlog_scheduler.h"
#include "broker/messaging/pull/pull_place.h"
#include "sim/sim_loop.h"
#include "sim/world.h"

namespace gantry::broker {
namespace {

// A session is a letter. Each pull takes as long as the shortest slice.
class BacklogTest : public ::testing::Test, private Clock {
 protected:
  std::int64_t wall_ms() const override { return 0; }
  std::int64_t steady_us() const override { return worked_us_; }

  void add(std::string_view sessions) {
    for (const char session : sessions) {
      HeldPull pull = places_.take({static_cast<SessionId>(session)});
      pull->request.offset = QueueOffset(added_++);
      backlog_.add(std::move(pull));
    }
  }
  void other_work(int turns, std::int64_t us) {
    if (turns == 0) return;
    loop_.post([=, this] {
      ran_ += '.';
      worked_us_ += us;
      other_work(turns - 1, us);
    });
  }
  std::string run() {
    world_.run_until(world_.now_us() + 100'000);
    return std::exchange(ran_, {});
  }

  std::int64_t worked_us_ = 0, added_ = 0;
  QueueOffset last_;  // the number of the pull that ran last
  std::string ran_;
  std::set<char> congested_;
  sim::World world_{1};
  sim::SimLoop loop_{world_, [](const std::string& why) { ADD_FAILURE() << why; }};
  ConsumerPlaces<PullPlace> places_{0};
  BacklogScheduler<HeldPull> backlog_{
      loop_, *this,
      [this](const HeldPull& pull) {
        return congested_.contains(static_cast<char>(pull->request.session));
      },
      [this](const HeldPull& pull) {
        ran_ += static_cast<char>(pull->request.session);
        last_ = pull->request.offset;
        worked_us_ += BacklogScheduler<HeldPull>::kSliceUsMin;
      }};
};

TEST_F(BacklogTest, SessionsTakeTurnsAndOthersRunInBetween) {
  add("aaab");
  other_work(3, 1);
  EXPECT_EQ(run(), "a.b.a.a");
}

TEST_F(BacklogTest, TheyGetHalfOfABusyShard) {
  other_work(3, 3 * BacklogScheduler<HeldPull>::kSliceUsMin);
  add("aaaaaaaaa");
  EXPECT_EQ(run(), ".aaa.aaa.aaa");
}

TEST_F(BacklogTest, ASessionWaitsUntilItHasReadItsAnswers) {
  congested_ = {'a'};
  add("aabb");
  EXPECT_EQ(run(), "bb");
  congested_.clear();
  EXPECT_EQ(run(), "aa");
}

TEST_F(BacklogTest, TheOldestMakeRoom) {
  add(std::string(BacklogScheduler<HeldPull>::kPerSessionMax + 2, 'a') + "b");
  EXPECT_EQ(ran_, "aa");
  EXPECT_EQ(last_, QueueOffset(1));
}

TEST_F(BacklogTest, ThoseThatWereTakenOutDoNotRun) {
  add("aab");
  std::vector<HeldPull> taken;
  backlog_.take_all(taken);
  EXPECT_EQ(taken.size(), 3U);
  add("b");
  EXPECT_EQ(run(), "b");
}

TEST_F(BacklogTest, PullsEndWithTheirSession) {
  add("aab");
  backlog_.drop_session('a');
  EXPECT_EQ(run(), "b");
}

}  // namespace
}  // namespace gantry::broker
