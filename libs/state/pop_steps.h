// SPDX-License-Identifier: Apache-2.0
// POP operations on a queue, as values that are replicated in the log and change PopTable. Each
// step names the state that its leader saw, so that a stale step has no effect.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/types.h"

namespace gantry::state {

// A queue as a group consumes it.
struct QueueKey {
  std::string group;
  std::string topic;
  std::int32_t queue_id = 0;

  auto operator<=>(const QueueKey&) const = default;
};

// A consumer pops messages, which become invisible to other consumers for a while.
struct PopTake {
  // the first new offset before the pop; nullopt if the group had no offset
  std::optional<QueueOffset> from{};
  QueueOffset to;                    // the first new offset after the pop
  std::vector<QueueOffset> fresh{};  // first deliveries; other offsets below `to` are skipped
  std::vector<QueueOffset> again{};  // redeliveries, whose invisible time had ended
  std::int64_t popped_ms = 0;        // identifies the delivery; grows with each one of a message
  std::int64_t now_ms = 0;           // by a clock that is never set and continues across leaders
  std::int64_t visible_ms = 0;       // by the same clock
  std::string attempt{};             // orderly pops only: a repeated id gets the same messages
  bool operator==(const PopTake&) const = default;
};

// Deliveries that were acknowledged.
struct PopFinish {
  struct Delivery {
    QueueOffset offset;
    std::int64_t popped_ms = 0;
    bool operator==(const Delivery&) const = default;
  };
  std::vector<Delivery> deliveries;
  bool operator==(const PopFinish&) const = default;
};

// A consumer extends or shortens a message's invisible time.
struct PopHide {
  PopFinish::Delivery delivery;
  std::int64_t popped_ms = 0;  // the delivery's new identifier
  std::int64_t visible_ms = 0;
  bool suspend = false;  // the next delivery does not count as a retry
  bool operator==(const PopHide&) const = default;
};

// A message that is popped and not yet acknowledged.
struct PopLease {
  std::int64_t popped_ms = 0;   // identifies the delivery; consumers send it with their ack
  std::int64_t visible_ms = 0;  // the end of the invisible time; see PopTake::now_ms
  std::int32_t returns = 0;     // the number of redeliveries
  bool suspended = false;       // the next redelivery does not count
  bool operator==(const PopLease&) const = default;
};

// A group's leases in one queue.
struct PopHeld {
  QueueKey of;
  QueueOffset next;  // the first offset that has never been popped
  std::string attempt{};
  std::map<QueueOffset, PopLease> leases{};
};

struct PopStep {
  QueueKey of;
  std::variant<PopTake, PopFinish, PopHide> what;
  bool operator==(const PopStep&) const = default;
};

}  // namespace gantry::state
