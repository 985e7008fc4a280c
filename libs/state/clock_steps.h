// SPDX-License-Identifier: Apache-2.0
// Records each step of store time, with its size and log position. Without it, the difference of
// two store times would be mistaken for elapsed time. Changed only by StateMachine; a leader keeps
// a copy that includes the steps that it has just made.
#pragma once

#include <cstdint>
#include <vector>

#include "base/types.h"

namespace gantry::state {

struct ClockStep {
  LogPosition before;         // records below it were stored before the step
  std::int64_t by_ms = 0;     // positive if store time jumped forward
  std::int64_t ahead_ms = 0;  // store time's lead over most members' clocks after the step

  bool operator==(const ClockStep&) const = default;
};

class ClockSteps {
 public:
  static constexpr std::size_t kMax = 256;

  // Returns the sum of the steps since the record at `stored` was written.
  std::int64_t since(LogPosition stored) const;
  const std::vector<ClockStep>& all() const { return steps_; }  // by position
  // From the newest step. A member that has lost track of store time derives it from the clocks.
  std::int64_t ahead_ms() const { return ahead_ms_; }
  void set_ahead_ms(std::int64_t ahead_ms) { ahead_ms_ = ahead_ms; }

  // Beyond kMax steps, merges the two oldest. Old records may then seem younger, but never older.
  void add(ClockStep step);
  void remove_before(LogPosition position);

 private:
  std::vector<ClockStep> steps_;
  std::int64_t ahead_ms_ = 0;
};

}  // namespace gantry::state
