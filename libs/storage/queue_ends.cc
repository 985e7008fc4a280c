// SPDX-License-Identifier: Apache-2.0
#include "storage/queue_ends.h"

#include <algorithm>
#include <span>
#include <vector>

#include "logging/log.h"

namespace gantry::storage {
namespace {

constexpr Logger kLog("storage");
constexpr std::size_t kEndsPerCommand = 200;

// In doubt it is: an end that nobody needs does no harm.
bool is_empty_from(index::ConsumeQueue& queue, LogPosition log_begin) {
  const auto last = queue.last();
  return !last || last->value_or(index::QueueEntry{}).position < log_begin;
}

}  // namespace

QueueEnds::QueueEnds(Parts& parts, state::Proposals& proposals)
    : parts_(parts), proposals_(proposals) {
  parts.state.add_listener(this);
}

QueueEnds::~QueueEnds() {
  lifetime_.end();
  parts_.state.remove_listener(this);
}

void QueueEnds::restore() {
  for (const auto& [topic, ends] : parts_.state.topics().all_queue_ends()) {
    for (const auto& [queue_id, end] : ends) parts_.queues.continue_at(topic, queue_id, end);
  }
}

void QueueEnds::note_soon() {
  parts_.loop.post(lifetime_.guard([this] { note(parts_.state.trim_position()); }));
}

void QueueEnds::note(LogPosition log_begin) {
  if (!proposals_.leading() || proposals_.feature_level() < state::kQueueEndsLevel) return;
  const state::TopicTable& topics = parts_.state.topics();
  const bool files_will_go = log_begin > parts_.log->begin();  // only then are queues read
  std::vector<state::QueueEnd> ends;
  parts_.queues.for_each([&](std::string_view topic, std::int32_t id, index::ConsumeQueue& queue) {
    if (queue.max().v == 0 || topics.find(topic) == nullptr) return;
    const auto& known = topics.queue_ends(topic);
    if (const auto at = known.find(id); at != known.end() && at->second >= queue.max()) return;
    if (queue.min() == queue.max() || (files_will_go && is_empty_from(queue, log_begin))) {
      ends.push_back({std::string(topic), id, queue.max()});
    }
  });
  for (std::span rest(ends); !rest.empty();) {
    const std::size_t count = std::min(rest.size(), kEndsPerCommand);
    proposals_.set_queue_ends(
        rest.first(count), parts_.log->committed(), [](const Result<void>& done) {
          if (!done)
            kLog.warn("the ends of empty queues are not in the log yet: {}", done.error().message);
        });
    rest = rest.subspan(count);
  }
}

}  // namespace gantry::storage
