// SPDX-License-Identifier: Apache-2.0
// Knows which messages have been taken by POP for a day without being acknowledged. The log does
// not say when a message was first taken, so each leader counts from its own first pop of a queue.
// Leader only, log shard only.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>

#include "state/pop_table.h"

namespace gantry::broker {

class PopAges {
 public:
  static constexpr std::chrono::microseconds kAgeMax = std::chrono::hours(24);

  // Everything below `next` has been taken by now.
  void taken(const state::QueueKey& of, QueueOffset next, std::int64_t now_us);
  // Exempts a queue that is consumed in order, because its messages must not be relocated.
  void forget(const state::QueueKey& of) { marks_.erase(of); }
  void clear() { marks_.clear(); }
  // Restarts the clock for each queue whose marked messages have all been acknowledged.
  void follow(const state::PopTable& windows, std::int64_t now_us);

  // Unacknowledged messages below this offset are too old.
  QueueOffset overdue_before(const state::QueueKey& of, std::int64_t now_us) const;

 private:
  struct Mark {
    QueueOffset next;
    std::int64_t since_us = 0;
  };

  std::map<state::QueueKey, Mark> marks_;
};

}  // namespace gantry::broker
