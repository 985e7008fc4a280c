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
  // Adds the segments that are new, that the start of a topic has passed since the last call, that
  // have failed, or that have been dirty since `dirty_before_ms`.
  void update(const state::StateMachine& state, std::int64_t dirty_before_ms);
  // Removes the next segment from the plan. Returns null if there is none.
  const state::Segment* take(const state::TierTable& tier);
  void retry_later(LogPosition from) { failed_.insert(from); }
  bool has_failures() const { return !failed_.empty(); }
  // As of the last update(), which is recent enough for every segment of the plan.
  std::shared_ptr<const tier::RetainedTopics> retained() const { return retained_; }

 private:
  std::shared_ptr<const tier::RetainedTopics> retained_ = std::make_shared<tier::RetainedTopics>();
  LogPosition known_end_;
  std::set<LogPosition> due_, failed_;  // by Segment::from
};

}  // namespace gantry::broker
