// SPDX-License-Identifier: Apache-2.0
#include "storage/queue_ends.h"

#include <algorithm>
#include <map>
#include <span>
#include <utility>
#include <vector>

#include "logging/log.h"
#include "protocol/record.h"

namespace gantry::storage {
namespace {

constexpr Logger kLog("storage");
constexpr std::size_t kEndsPerCommand = 200;
constexpr WorkBudget::Cost kEndLookupCost{200};

// An unreadable queue counts as empty, because recording an unneeded end is harmless.
bool is_empty_from(index::ConsumeQueue& queue, LogPosition log_begin) {
  const auto last = queue.last();
  return !last || last->value_or(index::QueueEntry{}).position < log_begin;
}

// Without a recorded end, a member cannot tell an emptied queue from an unused one. Returns the
// highest committed offset of each such queue, because no consumer skips a message from there on.
std::map<std::pair<std::string_view, std::int32_t>, QueueOffset> ends_by_consumers(Parts& parts) {
  // The trimmed log cannot have held more messages than this.
  const QueueOffset possible(parts.log->begin().v / std::int64_t{protocol::kRecordBytesMin});
  std::map<std::pair<std::string_view, std::int32_t>, QueueOffset> ends;
  for (const auto& row : parts.state.offsets().tree().rows()) {
    if (parts.state.topics().find(row.topic()) == nullptr) continue;
    for (const auto& [queue_id, committed] : row.queues()) {
      if (committed.offset.v <= 0 || committed.offset > possible) continue;
      const index::ConsumeQueue* const queue = parts.queues.find(row.topic(), queue_id);
      if (queue != nullptr && queue->max().v > 0) continue;
      QueueOffset& end = ends[{row.topic(), queue_id}];
      end = std::max(end, committed.offset);
    }
  }
  return ends;
}

}  // namespace

void QueueEnds::restore() {
  for (const auto& [topic, ends] : parts_.state.topics().all_queue_ends()) {
    for (const auto& [queue_id, end] : ends) parts_.queues.continue_at(topic, queue_id, end);
  }
  if (parts_.state.feature_level() >= state::kQueueEndsLevel) return;
  for (const auto& [queue, end] : ends_by_consumers(parts_))
    parts_.queues.continue_at(queue.first, queue.second, end);
}

void QueueEnds::note_soon() {
  parts_.loop.post(lifetime_.guard([this] { note(parts_.state.trim_position(), {}); }));
}

void QueueEnds::note(LogPosition log_begin, state::Proposals::Done done) {
  if (!proposals_.leading()) {
    if (done) done({});
    return;
  }
  rounds_.push_back(std::make_shared<Round>(log_begin, parts_.log->term(), std::move(done)));
  start_round();
}

void QueueEnds::start_round() {
  if (rounds_.empty() || slices_.is_running()) return;
  const std::shared_ptr<Round> round = rounds_.front();
  slices_.start({[this, round](WorkBudget& budget) { return note_some(round, budget); }},
                [this, round] {
                  rounds_.pop_front();
                  if (round->done) round->done(round->status);
                  start_round();
                });
}

bool QueueEnds::note_some(const std::shared_ptr<Round>& round, WorkBudget& budget) {
  if (!proposals_.leading() || parts_.log->term() != round->term)
    round->status = make_error(ErrorCode::kUnavailable, "the leader has changed");
  if (!round->status) return true;
  const state::TopicTable& topics = parts_.state.topics();
  const bool files_will_go = round->log_begin > parts_.log->begin();  // only then are queues read
  std::vector<state::QueueEnd> ends;
  const auto visit = [&](std::string_view topic, std::int32_t id, index::ConsumeQueue& queue) {
    budget.spend(kEndLookupCost);
    if (queue.max().v == 0 || topics.find(topic) == nullptr) return;
    const auto& known = topics.queue_ends(topic);
    if (const auto at = known.find(id); at != known.end() && at->second >= queue.max()) return;
    if (files_will_go) budget.spend(index::QueueStore::kFileAccessCost);
    if (queue.min() == queue.max() || (files_will_go && is_empty_from(queue, round->log_begin))) {
      ends.push_back({std::string(topic), id, queue.max()});
    }
  };
  const bool is_complete = parts_.queues.walk(round->walk, budget, visit);
  for (std::span rest(ends); !rest.empty();) {
    const std::size_t count = std::min(rest.size(), kEndsPerCommand);
    proposals_.set_queue_ends(
        rest.first(count), parts_.log->committed(), [round](const Result<void>& done) {
          if (done) return;
          kLog.warn("the ends of empty queues are not in the log yet: {}", done.error().message);
          round->status = done;
        });
    rest = rest.subspan(count);
  }
  return is_complete;
}

}  // namespace gantry::storage
