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
  // For a queue that is consumed in order, whose messages must stay where they are.
  void forget(const state::QueueKey& of) { marks_.erase(of); }
  void clear() { marks_.clear(); }
  // Goes on to the next messages of the queues whose oldest ones are finished.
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
