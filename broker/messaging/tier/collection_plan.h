// SPDX-License-Identifier: Apache-2.0
// Tracks which segments in the bucket might hold expired messages, so that garbage collection need
// not read all segments each time. The leader starts afresh in each term. Log shard only.
#pragma once

#include <memory>
#include <set>

#include "state/state_machine.h"
#include "tier/segment_reader.h"

namespace gantry::broker {

class CollectionPlan {
 public:
  // Schedules a segment for examination if it is new, was passed to retry_later(), or covers a log
  // range in which messages have expired since the last call. Also schedules each segment in which
  // expired messages were found, but left in place, at or before the time `dirty_before_ms`.
  void update(const state::StateMachine& state, std::int64_t dirty_before_ms);
  // Removes the next segment from the plan. Returns null if there is none.
  const state::Segment* take(const state::TierTable& tier);
  void retry_later(LogPosition from) { failed_.insert(from); }
  bool has_failures() const { return !failed_.empty(); }
  // Returns, for each topic, the log position below which its messages had expired at the last
  // update(). If more have expired since, the next update() adds their segments to the plan again.
  std::shared_ptr<const tier::RetainedTopics> retained() const { return retained_; }

 private:
  std::shared_ptr<const tier::RetainedTopics> retained_ = std::make_shared<tier::RetainedTopics>();
  LogPosition known_end_;
  // The start positions of the segments to examine now, and of those to retry after update().
  std::set<LogPosition> due_, failed_;
};

}  // namespace gantry::broker
