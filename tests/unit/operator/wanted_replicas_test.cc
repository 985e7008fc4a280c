// SPDX-License-Identifier: Apache-2.0
#include "operator/autoscaling/wanted_replicas.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <deque>
#include <set>
#include <vector>

#include "operator/autoscaling/group_meter.h"

namespace gantry::ops {
namespace {

using enum ReplicaLimit;

class WantedReplicasTest : public ::testing::Test {
 protected:
  std::pair<std::int64_t, ReplicaLimit> wanted() const {
    const WantedReplicas result = wanted_replicas(spec, group);
    return {result.replicas, result.limited_by};
  }
  static std::pair<std::int64_t, ReplicaLimit> is(std::int64_t replicas,
                                                  ReplicaLimit limit = kNone) {
    return {replicas, limit};
  }

  ScalingSpec spec{.rate_per_replica = 100, .wait_max_s = 30, .replicas_max = 50};
  GroupFigures group{.lag = 6000,
                     .arrivals = 900,
                     .queues = 8,
                     .consumers = 3,
                     .shares_queues = true,
                     .has_enough_samples = true};
};

TEST_F(WantedReplicasTest, FollowsArrivalsAndTheBacklog) {
  EXPECT_EQ(wanted(), is(11));
  group.lag = 0;
  EXPECT_EQ(wanted(), is(9));
  spec.rate_per_replica = 0.25;
  group.arrivals = 1;
  EXPECT_EQ(wanted(), is(4));
  spec.rate_per_replica = 1e-300;
  EXPECT_EQ(wanted(), is(50, kMaxReplicas));
}

TEST_F(WantedReplicasTest, WithoutARateTheLagDecides) {
  spec.rate_per_replica.reset();
  group = {.lag = 1500, .arrivals = 900, .queues = 8, .consumers = 7, .stalled_s = 600};
  EXPECT_EQ(wanted(), is(2));
  EXPECT_EQ(wanted_replicas(spec, group).demand, 1.5);
  group.lag = 20'000;
  EXPECT_EQ(wanted(), is(8, kQueues));
  group.shares_queues = true;
  EXPECT_EQ(wanted(), is(20));
}

TEST_F(WantedReplicasTest, TheLowestLimitIsNamed) {
  spec.replicas_max = 10;
  EXPECT_EQ(wanted(), is(10, kMaxReplicas));
  group.shares_queues = false;
  EXPECT_EQ(wanted(), is(8, kQueues));
  group.lite_topics = 9;
  EXPECT_EQ(wanted(), is(9, kLiteTopics));
  group.stalled_s = 119;
  EXPECT_EQ(wanted(), is(9, kLiteTopics));
  group.stalled_s = 120;
  EXPECT_EQ(wanted(), is(3, kNoProgress));
  group.is_throttled = true;
  EXPECT_EQ(wanted(), is(3, kQuota));
  group.consumers = 0;
  EXPECT_EQ(wanted(), is(1, kQuota));
}

TEST_F(WantedReplicasTest, PullConsumersGetEqualSharesOfTheQueues) {
  group = {.queues = 8, .has_enough_samples = true};
  std::vector<std::int64_t> counts;
  for (int needed = 0; needed <= 9; ++needed) {
    group.arrivals = 100 * needed;
    counts.push_back(wanted().first);
  }
  EXPECT_EQ(counts, (std::vector<std::int64_t>{0, 1, 2, 4, 4, 8, 8, 8, 8, 8}));
}

TEST_F(WantedReplicasTest, IncompleteFiguresRemoveNoConsumer) {
  group = {.arrivals = 0, .queues = 8, .consumers = 6, .kept_consumers = 5};
  EXPECT_EQ(wanted(), is(5));
  EXPECT_FALSE(wanted_replicas(spec, group).is_active);
  group.has_enough_samples = true;
  EXPECT_EQ(wanted(), is(0));
  spec.rate_per_replica.reset();
  group.missing = "broker set b has no leader";
  EXPECT_EQ(wanted(), is(5));
  EXPECT_TRUE(wanted_replicas(spec, group).is_active);
  group.lag = 7000;
  EXPECT_EQ(wanted(), is(7));
}

// Kubernetes' autoscaler with its defaults, in virtual time. A pod starts in 30 s, and then handles
// 100 messages a second. The figures come through a GroupMeter.
class AutoscalerModel {
 public:
  explicit AutoscalerModel(ScalingSpec spec) : spec_(std::move(spec)) {}

  // Returns the numbers of pods that it has seen.
  std::set<std::int64_t> run(std::int64_t seconds, std::int64_t arrivals) {
    std::set<std::int64_t> counts;
    for (const std::int64_t end = now_ + seconds; now_ < end; ++now_) {
      load_.consumers = std::ranges::count_if(ready_at_, [&](auto at) { return at <= now_; });
      const std::int64_t done = std::min(load_.lag + arrivals, 100 * load_.consumers);
      load_.ready = load_.lag += arrivals - done;
      load_.stored += arrivals;
      load_.delivered += done;
      meter_.note("a", {load_, 1, now_ * 1'000'000});
      figures_ = meter_.figures(std::vector<std::string>{"a"}, now_ * 1'000'000).value();
      if (now_ % 15 == 0) decide(wanted_replicas(spec_, figures_).demand);
      counts.insert(std::ssize(ready_at_));
    }
    return counts;
  }
  void burst(std::int64_t messages) {
    load_.lag += messages;
    load_.stored += messages;
  }
  const GroupFigures& figures() const { return figures_; }

 private:
  void decide(double demand) {
    const std::int64_t pods = std::ssize(ready_at_);
    const bool is_tolerated = std::abs((demand / static_cast<double>(pods)) - 1) <= 0.1;
    const std::int64_t wish =
        is_tolerated
            ? pods
            : std::clamp<std::int64_t>(std::llround(std::ceil(demand)), 1, spec_.replicas_max);
    wishes_.push_back(wish);
    if (wishes_.size() > 20) wishes_.pop_front();
    const std::int64_t count = wish > pods ? std::min(wish, std::max(2 * pods, pods + 4))
                                           : std::min(pods, std::ranges::max(wishes_));
    ready_at_.resize(static_cast<std::size_t>(count), now_ + 30);
  }

  const ScalingSpec spec_;
  std::int64_t now_ = 0;
  std::vector<std::int64_t> ready_at_{0};
  std::deque<std::int64_t> wishes_;
  protocol::GroupLoad load_{.queues = {8}, .shares_queues = true};
  GroupMeter meter_;
  GroupFigures figures_;
};

TEST(Autoscaler, TheRateRuleHoldsASteadyLoadAndTheLagRuleDoesNot) {
  AutoscalerModel by_rate({.rate_per_replica = 100, .replicas_max = 50});
  by_rate.run(1800, 900);
  const auto counts = by_rate.run(3600, 900);
  ASSERT_EQ(counts.size(), 1U);
  EXPECT_GE(*counts.begin(), 9);
  EXPECT_LE(*counts.begin(), 10);

  AutoscalerModel by_lag({.replicas_max = 50});
  by_lag.run(1800, 900);
  const auto swings = by_lag.run(3600, 900);
  EXPECT_GT(*swings.rbegin() - *swings.begin(), 20);
}

TEST(Autoscaler, ClearsTheBacklogOfAStepAndOfABurst) {
  constexpr std::int64_t kWait = 60, kUntilPodsAreReady = 15 + 30;
  AutoscalerModel model({.rate_per_replica = 100, .wait_max_s = kWait, .replicas_max = 50});
  model.run(1800, 550);
  model.run(kUntilPodsAreReady + (3 * kWait), 1650);
  EXPECT_EQ(model.figures().lag, 0);
  model.run(1800, 550);
  model.burst(100'000);
  model.run(kUntilPodsAreReady + (3 * kWait), 550);
  EXPECT_EQ(model.figures().lag, 0);
}

TEST(Autoscaler, ARateThatIsTooHighLeavesABacklogAndShowsTheTrueOne) {
  AutoscalerModel model({.rate_per_replica = 200, .replicas_max = 50});
  model.run(3600, 900);
  EXPECT_LT(model.figures().lag, 900 * 120);
  EXPECT_NEAR(model.figures().observed_rate.value_or(0), 100, 3);
}

}  // namespace
}  // namespace gantry::ops
