// SPDX-License-Identifier: Apache-2.0
// Finds messages that are still unacknowledged a day after their first pop. That time is not
// replicated, so a new leader starts counting anew. Leader only, log shard only.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>

#include "state/pop_table.h"

namespace gantry::broker {

class PopAges {
 public:
  static constexpr std::chrono::microseconds kAgeMax = std::chrono::hours(24);

  // Notes that the queue's messages below offset `next` have been popped by `now_us`.
  void taken(const state::QueueKey& of, QueueOffset next, std::int64_t now_us);
  // Stops tracking the age of the queue's messages. Used for queues that are consumed in order,
  // where moving an old message to a retry topic would break the order.
  void forget(const state::QueueKey& of) { marks_.erase(of); }
  void clear() { marks_.clear(); }
  // Each queue has one stopwatch, for its oldest unacknowledged messages. If those have been
  // acknowledged, restarts the stopwatch at `now_us` for the messages popped since. Works in
  // slices, from the queue `next` on, and returns true after the last.
  bool follow(const state::PopTable& windows, std::int64_t now_us, state::QueueKey& next,
              WorkBudget& budget);

  // Unacknowledged messages below the returned offset were first popped at least kAgeMax ago.
  QueueOffset overdue_before(const state::QueueKey& of, std::int64_t now_us) const;

 private:
  struct Mark {
    QueueOffset next;
    std::int64_t since_us = 0;
  };

  std::map<state::QueueKey, Mark> marks_;
};

}  // namespace gantry::broker
