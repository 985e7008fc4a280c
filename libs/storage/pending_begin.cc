// SPDX-License-Identifier: Apache-2.0
#include "storage/pending_begin.h"

#include "state/system_topics.h"
#include "storage/timer_index.h"

namespace gantry::storage {

LogPosition PendingBegin::of_timers(const index::QueueStore& queues,
                                    const state::StateMachine& state, LogPosition end) {
  constexpr std::size_t kEntriesMax = 65'536;
  const index::ConsumeQueue* const queue = queues.find(state::kTimerTopic, 0);
  if (queue == nullptr) return end;
  const state::TimerTable& timers = state.timers();
  timers_from_ = std::max(timers_from_, queue->min());
  std::vector<index::QueueEntry> entries(
      std::min(kEntriesMax, static_cast<std::size_t>(queue->max() - timers_from_)));
  entries.resize(queue->read(timers_from_, entries).value_or(0));
  for (const index::QueueEntry& entry : entries) {
    if (!entry.blank()) {
      if (entry.size <= 0 || entry.position < timers_begin_ || entry.position >= end)
        break;  // corrupt entry
      timers_begin_ = entry.position;
      const auto timer = timer_entry(entry);
      const bool may_wait =
          !timer || (timer->recall ? timer->key.out_ms >= timers.delivered().out_ms
                                   : timers.waits(timer->key));
      if (may_wait && entry.position >= timers.moved_below()) break;
    }
    ++timers_from_;
  }
  return timers_from_ == queue->max() ? end : timers_begin_;
}

LogPosition PendingBegin::find(const index::QueueStore& queues, const state::StateMachine& state,
                               LogPosition end) {
  LogPosition begin = of_timers(queues, state, end);
  if (!state.transactions().all().empty())
    begin = std::min(begin, state.transactions().all().begin()->first);
  for (const std::int32_t id : queues.queue_ids(state::kScheduleTopic)) {
    const index::ConsumeQueue& queue = *queues.find(state::kScheduleTopic, id);
    const QueueOffset next = std::max(queue.min(), state.delays().next(id + 1));
    if (next >= queue.max()) continue;
    const LogPosition position = queue.at(next).value_or(index::QueueEntry()).position;
    begin = std::min(begin, position < end ? position : LogPosition(0));
  }
  return begin;
}

}  // namespace gantry::storage
