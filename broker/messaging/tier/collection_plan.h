// SPDX-License-Identifier: Apache-2.0
// Chooses the segments to examine for expired messages, so that the others are not read again. The
// leader uses a new plan in each term. Log shard only.
#pragma once

#include <memory>
#include <set>

#include "state/state_machine.h"
#include "tier/segment_reader.h"

namespace gantry::broker {

class CollectionPlan {
 public:
  // Adds a segment to the plan if it is new, was passed to retry_later(), or covers a log range in
  // which a topic's messages have expired since the last call. Also adds the segments known to
  // contain expired messages since `dirty_before_ms` or earlier.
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
