// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/pop/redelivery_timers.h"

#include <algorithm>
#include <limits>

namespace gantry::broker {
namespace {

using std::chrono::milliseconds;
// The clock is checked at least this often. Event loop timers stand still while the machine is
// suspended, so one long timer would make redeliveries late.
constexpr std::int64_t kRedeliveryWaitMaxMs = 1000;
constexpr int kDueQueuesPerRun = 500;

}  // namespace

void RedeliveryTimers::set(const state::QueueKey& of) {
  if (!active()) return;
  const auto& [group, topic, queue_id] = of;
  const state::PopWindow* const window =
      context_.storage.state().pops().find(group, topic, queue_id);
  if (window == nullptr) return unset(of);
  const std::int64_t now_ms = context_.storage.store_time().passed_ms();
  const auto next = window->by_time().upper_bound(
      {now_ms, QueueOffset(std::numeric_limits<std::int64_t>::max())});
  if (next == window->by_time().end()) return;
  const std::int64_t at_ms = next->first;
  if (const std::int64_t* const earlier = set_for_ms_.find(group, topic, queue_id)) {
    if (*earlier <= at_ms) return;
    due_.erase({*earlier, of});
  }
  set_for_ms_.at(group, topic, queue_id) = at_ms;
  due_.emplace(at_ms, of);
  if (due_.begin()->first == at_ms) wake(*until_first());
}

void RedeliveryTimers::unset(const state::QueueKey& of) {
  const std::int64_t* const at_ms = set_for_ms_.find(of.group, of.topic, of.queue_id);
  if (at_ms == nullptr) return;
  due_.erase({*at_ms, of});
  set_for_ms_.erase(of.group, of.topic, of.queue_id);
}

Scheduler::Source::Next RedeliveryTimers::until_first() const {
  if (due_.empty()) return kWhenWoken;
  const std::int64_t now_ms = context_.storage.store_time().passed_ms();
  return milliseconds(
      std::clamp<std::int64_t>(due_.begin()->first - now_ms, 0, kRedeliveryWaitMaxMs));
}

Scheduler::Source::Next RedeliveryTimers::begin() {
  due_.clear();
  set_for_ms_.clear();
  context_.storage.state().pops().tree().for_each(
      [this](const std::string& group, const std::string& topic, const auto& queues) {
        for (const auto& [queue_id, window] : queues) set({group, topic, queue_id});
      });
  return until_first();
}

Scheduler::Source::Next RedeliveryTimers::run() {
  const std::int64_t now_ms = context_.storage.store_time().passed_ms();
  for (int i = 0; i < kDueQueuesPerRun; ++i) {
    if (due_.empty() || due_.begin()->first > now_ms) break;
    const state::QueueKey of = due_.begin()->second;
    due_.erase(due_.begin());
    set_for_ms_.erase(of.group, of.topic, of.queue_id);
    on_due_(of);
    set(of);
  }
  return until_first();
}

}  // namespace gantry::broker
