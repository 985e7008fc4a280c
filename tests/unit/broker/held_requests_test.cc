// SPDX-License-Identifier: Apache-2.0
// Pulls and pops that wait for a message end with their session.
#include <gtest/gtest.h>

#include "broker/pop/held_pops.h"
#include "broker/pull/held_pulls.h"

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

}  // namespace
}  // namespace gantry::broker
