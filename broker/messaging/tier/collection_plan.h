// SPDX-License-Identifier: Apache-2.0
// Chooses the segments that may hold expired messages, so that the others are not read again.
// For one term of a leader. Log shard only.
#pragma once

#include <memory>
#include <set>

#include "state/state_machine.h"
#include "tier/segment_reader.h"

namespace gantry::broker {

class CollectionPlan {
 public:
  // Adds to the plan each segment that is new, that was passed to retry_later(), in which messages
  // may have expired since the last call, or that has held expired messages since
  // `dirty_before_ms`.
  void update(const state::StateMachine& state, std::int64_t dirty_before_ms);
  // Removes the next segment from the plan. Returns null if there is none.
  const state::Segment* take(const state::TierTable& tier);
  void retry_later(LogPosition from) { failed_.insert(from); }
  bool has_failures() const { return !failed_.empty(); }
  // Returns the position from which each topic's messages are kept, as of the last update(). That
  // is recent enough for every segment in the plan.
  std::shared_ptr<const tier::RetainedTopics> retained() const { return retained_; }

 private:
  std::shared_ptr<const tier::RetainedTopics> retained_ = std::make_shared<tier::RetainedTopics>();
  LogPosition known_end_;
  // The start positions of the segments to examine now, and of those to retry after update().
  std::set<LogPosition> due_, failed_;
};

}  // namespace gantry::broker
