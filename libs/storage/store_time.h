// SPDX-License-Identifier: Apache-2.0
// Measures the age of records in elapsed time. Delays, transaction timeouts and retention use it
// instead of the wall clock, which can be set at any moment.
//
// Store times advance with the monotonic clock (replog::StoreClock). When the wall clock is ahead,
// the leader writes a step into the log and then moves store time by it. When the wall clock is
// behind, store time runs slower, and the time lost is written into the log as well. Every later
// leader therefore knows all steps. It also knows how far store time was ahead of most members'
// clocks, and derives store time from them after a restart. Leader and log shard only; see Storage.
#pragma once

#include <cstdint>
#include <memory>

#include "replog/log.h"
#include "runtime/loop.h"
#include "state/proposals.h"
#include "state/state_machine.h"

namespace gantry::storage {

class StoreTime {
 public:
  StoreTime(runtime::Loop& loop, replog::Log& log, const state::StateMachine& state,
            state::Proposals& proposals);

  // Call these when this member starts and stops accepting commands as the leader.
  void begin_term();
  void end_term() { leading_ = false; }

  // The current store time, without the clock adjustments made since the record at `stored`:
  // age of the record = now_ms(stored) - its store time.
  std::int64_t now_ms(LogPosition stored);

  // A clock that never steps and that continues across leaders:
  // passed_ms() = store time when the broker set reached kTimersLevel + time elapsed since.
  std::int64_t passed_ms();

  // Follows the wall clock if it was set; runs every second.
  void follow_wall_clock();

 private:
  bool write_down(const state::ClockStep& step);
  bool write_down_lost(bool slow, std::int64_t behind_ms);

  replog::Log& log_;
  const state::StateMachine& state_;
  state::Proposals& proposals_;
  bool leading_ = false;
  state::ClockSteps steps_;      // the log's steps, including this term's uncommitted ones
  std::int64_t stepped_ms_ = 0;  // TimerTable::stepped_ms() plus the uncommitted steps
  LogPosition slow_from_;        // the log's end when lost time was last reset
  bool slow_ = false;            // store time runs slow, and the log records that
  std::unique_ptr<runtime::Timer> timer_;
};

}  // namespace gantry::storage
