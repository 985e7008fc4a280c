// SPDX-License-Identifier: Apache-2.0
#include "operator/autoscaling/group_meter.h"

#include <gtest/gtest.h>

#include <functional>
#include <vector>

namespace gantry::ops {
namespace {

class GroupMeterTest : public ::testing::Test {
 protected:
  // Calls `second` once a second, and then reads both sets.
  GroupFigures run(int seconds, const std::function<void()>& second) {
    Result<GroupFigures> figures;
    for (int i = 0; i < seconds; ++i) {
      now_us += 1'000'000;
      second();
      meter.note("a", {a, term, now_us});
      if (!is_b_silent) meter.note("b", {b, 1, now_us});
      figures = meter.figures(sets, now_us);
    }
    return figures.value();
  }
  GroupFigures keep_up(int seconds) {
    return run(seconds, [&] {
      for (protocol::GroupLoad* load : {&a, &b}) {
        load->stored += 40;  // the filter matches a quarter
        load->delivered += 10;
      }
    });
  }

  const std::vector<std::string> sets{"a", "b"};
  protocol::GroupLoad a{.queues = {4, 1}, .consumers = 3}, b{.queues = {2, 4}, .consumers = 2};
  std::int64_t term = 1;
  bool is_b_silent = false;
  std::int64_t now_us = 0;
  GroupMeter meter;
};

TEST_F(GroupMeterTest, SumsTheSets) {
  EXPECT_FALSE(keep_up(59).has_enough_samples);
  const GroupFigures figures = keep_up(2);
  EXPECT_TRUE(figures.has_enough_samples);
  EXPECT_EQ(figures.arrivals, 20);
  EXPECT_EQ(figures.queues, 6);
  EXPECT_EQ(figures.consumers, 3);
  EXPECT_TRUE(figures.was_just_served);
  EXPECT_FALSE(run(6, [] {}).was_just_served);
  EXPECT_EQ(run(70, [] {}).arrivals, 0);
}

TEST_F(GroupMeterTest, ResetsPurgesAndNewLeadersAreNoArrivals) {
  keep_up(70);
  a.ready = a.lag = 100'000;
  EXPECT_EQ(keep_up(10).arrivals, 20);
  a.ready = a.lag = 0;
  EXPECT_EQ(keep_up(10).arrivals, 20);
  term = 2;
  a.delivered += 5000;  // this member has led before
  EXPECT_EQ(keep_up(10).arrivals, 20);
}

TEST_F(GroupMeterTest, ASilentSetKeepsItsConsumersAndQueuesButNotItsLag) {
  b = {.lag = 50, .queues = {2, 4}, .consumers = 7};
  a.lag = 1;
  keep_up(1);
  is_b_silent = true;
  EXPECT_EQ(keep_up(31).missing, "broker set b has not responded");
  meter.note_silence("b", "b is down");
  const GroupFigures figures = keep_up(1);
  EXPECT_EQ(std::tuple(figures.lag, figures.consumers, figures.queues, figures.missing),
            std::tuple(1, 7, 6, "b is down"));
  meter.note_silence("a", "a is down");
  EXPECT_EQ(meter.figures(sets, now_us).error().message, "a is down; b is down");
}

TEST_F(GroupMeterTest, OnlyTheSetsOfItsTopicsMatter) {
  b = {.queues = {0, 0}};
  keep_up(1);
  meter.note_silence("b", "b is down");
  EXPECT_EQ(meter.figures(sets, now_us).value().missing, "");
  is_b_silent = false;
  keep_up(1);
  meter.note_silence("a", "a is down");
  EXPECT_FALSE(meter.figures(sets, now_us)) << "zero would remove all consumers";
}

TEST_F(GroupMeterTest, DeliveringTheSameMessagesAgainIsNoProgress) {
  a = {.lag = 500, .ready = 400, .queues = {4}, .consumers = 3};
  EXPECT_EQ(run(101, [&] { a.delivered += 100; }).stalled_s, 100) << "pulls after rebalances";
  const auto pops_again = [&] {
    a.delivered += 10;
    a.redelivered += 10;
    a.stored += 30;  // none matches the filter
  };
  EXPECT_EQ(run(100, pops_again).stalled_s, 200);
  --a.lag;
  EXPECT_LT(run(5, [] {}).stalled_s, 5);
}

TEST_F(GroupMeterTest, RepeatedPopsAreArrivalsButRebalancesAreNot) {
  a.lag = a.delivered = 1000;  // all are buffered
  keep_up(71);
  a.ready += 1000;
  a.redelivered += 1000;
  EXPECT_EQ(keep_up(5).arrivals, 20);
  a.ready -= 1000;
  a.delivered += 1000;
  EXPECT_EQ(keep_up(5).arrivals, 20);
  a.shares_queues = true;
  a.delivered += 60;
  a.redelivered += 60;
  EXPECT_EQ(keep_up(5).arrivals, 21);
}

TEST_F(GroupMeterTest, AGapKeepsOnlyTheConsumersFromBeforeIt) {
  keep_up(70);
  is_b_silent = true;
  meter.note_silence("b", "b is down");
  EXPECT_EQ(keep_up(1).kept_consumers, 3);
  a.consumers = 4;
  EXPECT_EQ(keep_up(1).kept_consumers, 3);
  a.consumers = 2;
  EXPECT_EQ(keep_up(1).kept_consumers, 2);
}

TEST_F(GroupMeterTest, ObservesNoRateWhileThrottledOrStalled) {
  a = {.lag = 100'000, .ready = 100'000, .queues = {4}, .consumers = 2, .is_throttled = true};
  const auto works = [&] {
    a.delivered += 20;
    a.ready = a.lag -= 20;
  };
  EXPECT_FALSE(run(121, works).observed_rate);
  a.is_throttled = false;
  EXPECT_EQ(run(70, works).observed_rate, 10);
  EXPECT_NEAR(run(200, [] {}).observed_rate.value(), 10, 1);
  EXPECT_NEAR(run(10, works).observed_rate.value(), 10, 1);
}

TEST_F(GroupMeterTest, SharesQueuesOnlyIfNoSetDisagrees) {
  EXPECT_FALSE(keep_up(1).shares_queues);
  a.shares_queues = true;
  EXPECT_TRUE(keep_up(1).shares_queues);
  b.shares_queues = false;
  EXPECT_FALSE(keep_up(1).shares_queues);
}

}  // namespace
}  // namespace gantry::ops
