// SPDX-License-Identifier: Apache-2.0
// A pop time names one delivery of a message, and is part of its receipt handle. It is even if a
// pop chose it, and odd if the consumer has changed the invisible time since. The replicated leases
// thus tell every later leader which messages wait for their next attempt.
#pragma once

#include <cstdint>

#include "state/pop_steps.h"

namespace gantry::broker {

// Both return a pop time that is not before `earliest_ms`.
constexpr std::int64_t pop_time_of_take(std::int64_t earliest_ms) {
  return earliest_ms + (earliest_ms & 1);
}
constexpr std::int64_t pop_time_of_change(std::int64_t earliest_ms) { return earliest_ms | 1; }

// `now_ms` is StoreTime::passed_ms().
constexpr bool waits_for_next_attempt(const state::PopLease& lease, std::int64_t now_ms) {
  return (lease.popped_ms & 1) != 0 && lease.visible_ms > now_ms;
}

}  // namespace gantry::broker
