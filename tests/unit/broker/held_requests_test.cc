// SPDX-License-Identifier: Apache-2.0
// Pulls and pops that wait for a message: which of them are woken.
#include <gtest/gtest.h>

#include "broker/messaging/pop/held_pops.h"
#include "broker/messaging/pull/held_pulls.h"

namespace gantry::broker {
namespace {

// Sessions 1 and 2 wait for the topics A and B. Then session 1 ends.
template <class Held>
void hold_four_and_end_two(auto& all) {
  for (const SessionId session : {1U, 2U}) {
    for (const char* topic : {"A", "B"}) {
      Held held;
      held.request.topic = topic;
      held.request.session = session;
      all.hold(std::move(held));
    }
  }
  all.drop_session(1);
}

TEST(HeldPulls, NeitherAMessageNorATimeoutWakesThoseOfAnEndedSession) {
  HeldPulls held(1U << 20);
  hold_four_and_end_two<HeldPull>(held);
  std::vector<HeldPull> woken;
  held.take_matching("A", 0, QueueOffset(0), 0, {}, woken);
  EXPECT_EQ(woken.size(), 1U);
  held.take_expired(1, woken);
  EXPECT_EQ(woken.size(), 2U);
  for (const HeldPull& pull : woken) EXPECT_EQ(pull.request.session, 2U);
  EXPECT_EQ(held.size(), 0U);
}

TEST(HeldPops, AMessageGoesToASessionThatHasNotEnded) {
  HeldPops held(1U << 20);
  hold_four_and_end_two<HeldPop>(held);
  EXPECT_EQ(held.count("", "A", -1), 1U);
  std::vector<HeldPop> woken;
  held.take_matching("A", 0, 0, {}, woken);
  EXPECT_EQ(woken.size(), 1U);
  held.take_expired(1, woken);
  EXPECT_EQ(woken.size(), 2U);
  for (const HeldPop& pop : woken) EXPECT_EQ(pop.request.session, 2U);
  EXPECT_EQ(held.size(), 0U);
}

// A thousand requests wait for the tag 1, and `commit_message` brings another tag.
template <class Held>
void expect_all_woken_only_by_a_large_commit(auto& all, const auto& commit_message) {
  for (int i = 0; i < 1000; ++i) {
    Held held;
    held.filter = MessageFilter(std::vector{1});
    all.hold(std::move(held));
  }
  std::vector<Held> woken;
  for (int i = 0; i < 500; ++i) {
    commit_message(woken);
    all.renew_budget();
  }
  EXPECT_EQ(woken.size(), 0U);
  for (int i = 0; i < 500; ++i) commit_message(woken);
  EXPECT_EQ(woken.size(), 1000U);
}

TEST(HeldPulls, AllAreWokenWhenComparingTakesTooLong) {
  HeldPulls held(1U << 20);
  expect_all_woken_only_by_a_large_commit<HeldPull>(
      held, [&](auto& woken) { held.take_matching("", 0, QueueOffset(0), 2, {}, woken); });
}

TEST(HeldPops, AllAreWokenWhenComparingTakesTooLong) {
  HeldPops held(1U << 20);
  expect_all_woken_only_by_a_large_commit<HeldPop>(
      held, [&](auto& woken) { held.take_matching("", 0, 2, {}, woken); });
}

TEST(HeldPops, ARetryWakesTheOldestConsumerAndAllThatOnlyAsk) {
  for (const char* retry_topic : {"%RETRY%a_group_a_topic", "%RETRY%a_group+a_topic"}) {
    HeldPops held(1U << 20);
    for (const SessionId session : {1U, 2U, 3U, 4U}) {
      HeldPop pop;
      pop.request = {.group = "a_group",
                     .topic = "a_topic",
                     .only_asks = session % 2 == 0,
                     .session = session};
      held.hold(std::move(pop));
    }
    std::vector<HeldPop> woken, left;
    held.take_one_for_retry(retry_topic, woken);
    held.take_all(left);
    ASSERT_EQ(left.size(), 1U);
    EXPECT_EQ(left.front().request.session, 3U);
  }
}

}  // namespace
}  // namespace gantry::broker
