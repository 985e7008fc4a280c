// SPDX-License-Identifier: Apache-2.0
#include "storage/topic_begins.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "logging/log.h"

namespace gantry::storage {
namespace {

constexpr Logger kLog("storage");
// Each topic costs a file read, which blocks the shard.
constexpr std::size_t kTopicsPerIteration = 200;

// Returns the lowest position in the topic's queues, or INT64_MAX if they have no entries.
Result<LogPosition> first_entry(index::QueueStore& queues, std::string_view topic) {
  LogPosition lowest(INT64_MAX);
  for (const std::int32_t id : queues.queue_ids(topic)) {
    index::ConsumeQueue& queue = *queues.find(topic, id);
    const auto first = queue.first();
    queue.relax();  // or every queue would keep a file open
    if (!first) return std::unexpected(first.error());
    if (*first) lowest = std::min(lowest, (*first)->position);
  }
  return lowest;
}

}  // namespace

// Deferred, because nothing can be appended while records are being applied.
void TopicBegins::find(std::string from) {
  parts_.loop.post(lifetime_.guard([this, from = std::move(from)] { propose(from); }));
}

// A topic begins at the first entry of its queues, or at the commit position if they have none.
void TopicBegins::propose(const std::string& from) {
  const state::StateMachine& state = parts_.state;
  if (!proposals_.leading() || state.topics().knows_all_begins()) return;
  const auto& all = state.topics().all();
  auto at = all.lower_bound(from);
  std::vector<state::TopicBegin> found;
  for (; at != all.end() && found.size() < kTopicsPerIteration; ++at) {
    const std::string& name = (*at)->topic_name;
    if (state.topics().begin(name)) continue;
    const auto first = first_entry(parts_.queues, name);
    if (!first) {
      kLog.error("the start position of topic {} is not known: {}", name, first.error().message);
      continue;
    }
    // Records are compared by their end, so a begin of 1 still includes the log's first record.
    const LogPosition here = parts_.log->committed();
    found.push_back({name, std::max(std::min(*first, here), LogPosition(1))});
  }
  if (found.empty()) return;
  kLog.info("recording the start positions of topics count={} first={}", found.size(),
            found.front().topic);
  proposals_.set_topic_begins(
      found, lifetime_.guard([this, next = at == all.end() ? std::string() : (*at)->topic_name](
                                 const Result<void>& done) {
        if (!done) {
          kLog.warn("the start positions of topics are not in the log yet: {}",
                    done.error().message);
        } else if (!next.empty()) {
          find(next);
        }
      }));
}

}  // namespace gantry::storage
