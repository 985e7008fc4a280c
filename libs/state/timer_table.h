// SPDX-License-Identifier: Apache-2.0
// The delivery progress of timers (messages with their own delivery time), as committed. Timers
// fire in order, and a new timer always sorts after the last one fired, so one watermark records
// which have fired. Changed only by StateMachine; readers use it on the log shard.
#pragma once

#include <algorithm>
#include <compare>
#include <cstdint>
#include <set>

#include "base/types.h"

namespace gantry::state {

struct TimerKey {
  std::int64_t out_ms = 0;  // TIMER_OUT_MS of the stored message
  LogPosition position;     // of its record
  auto operator<=>(const TimerKey&) const = default;
};

class TimerTable {
 public:
  bool operator==(const TimerTable&) const = default;

  // The latest timer that was delivered.
  const TimerKey& delivered() const { return delivered_; }
  // Timers below this position were relocated to the log's end, so that their files can be deleted.
  LogPosition moved_below() const { return moved_below_; }
  // The sum of store time's steps since timers were enabled. Timers' times do not move with them.
  std::int64_t stepped_ms() const { return stepped_ms_; }
  // Records of an imported store that a later record of the same message supersedes.
  const std::set<TimerKey>& replaced() const { return replaced_; }
  bool waits(const TimerKey& timer) const {
    return timer > delivered_ && timer.position >= moved_below_ && !replaced_.contains(timer);
  }

 private:
  friend class StateMachine;
  // Returns false and does nothing if the timer was already delivered.
  bool deliver(const TimerKey& timer) {
    if (timer <= delivered_) return false;
    delivered_ = timer;
    replaced_.erase(replaced_.begin(), replaced_.lower_bound(timer));
    return true;
  }
  bool move(LogPosition position) {
    if (position < moved_below_) return false;
    moved_below_ = position + 1;
    return true;
  }

  TimerKey delivered_;
  LogPosition moved_below_;
  std::set<TimerKey> replaced_;
  std::int64_t stepped_ms_ = 0;
};

}  // namespace gantry::state
