// SPDX-License-Identifier: Apache-2.0
// Keeps one timer per group and queue, which runs a callback when the invisible time of an
// unacknowledged message there ends. Leader only, log shard only.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <utility>

#include "broker/messaging/context.h"
#include "broker/messaging/schedule/scheduler.h"
#include "state/pop_steps.h"
#include "state/queue_tree.h"

namespace gantry::broker {

class RedeliveryTimers final : private Scheduler::Source {
 public:
  using OnDue = std::function<void(const state::QueueKey&)>;
  RedeliveryTimers(MessagingContext& context, Scheduler& scheduler, OnDue on_due)
      : Source(scheduler), context_(context), on_due_(std::move(on_due)) {}

  // Sets the queue's timer to its next redelivery. Call after a pop, an ack or a change of
  // invisible time.
  void set(const state::QueueKey& of);

 private:
  Next begin() override;
  Next run() override;
  Next until_first() const;
  void unset(const state::QueueKey& of);

  MessagingContext& context_;
  const OnDue on_due_;
  // Holds one (time of the next redelivery in ms, queue) pair per queue.
  std::set<std::pair<std::int64_t, state::QueueKey>> due_;
  state::QueueTree<std::int64_t> set_for_ms_;  // Maps each queue to its time in due_.
};

}  // namespace gantry::broker
