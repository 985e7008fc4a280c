// SPDX-License-Identifier: Apache-2.0
// The time that a leader writes into records. It starts from the wall clock and then follows the
// monotonic clock, so the difference of two store times is elapsed time even if the wall clock is
// set. It never runs backwards by itself. While the wall clock is behind, it runs a quarter slower;
// this lost time is counted and can be limited. If the wall clock is ahead, step() catches up,
// after the step has been recorded in the log.
//
// A follower takes the store time from every record, and continues from there if it becomes the
// leader. Log shard only; part of Log.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "base/clock.h"

namespace gantry::replog {

class StoreClock {
 public:
  explicit StoreClock(Clock& clock) : clock_(clock), read_us_(clock.steady_us()) {}

  // The median of the members' wall clocks. For an even number, these are the two middle values.
  struct Median {
    std::int64_t low_ms, high_ms;
    // Requires at least one clock. An unknown clock counts as the worst case for each bound.
    static Median of(const std::vector<std::optional<std::int64_t>>& clocks_ms);
  };
  // Sets the source of the median. The default is this member's wall clock alone.
  void judge_by(std::function<Median()> median) { median_ = std::move(median); }
  // A time that most members' wall clocks have reached.
  std::int64_t judged_wall_ms() const { return median().low_ms; }
  // This member's wall clock, unless it is clearly ahead of judged_wall_ms().
  std::int64_t time_of_day_ms() const;

  // Set the clock to the last record's store time. Use heard() if the record came from a leader,
  // and recovered() if it was on disk when this process started.
  void heard(std::int64_t store_ms);
  void recovered(std::int64_t store_ms);
  // Call when this member becomes the leader. An empty log starts at the wall clock's time.
  void begin_term();
  // Whether this process knows how long ago the last record was written. If not, the leader must
  // pass an estimate of the current time to judge(), which never sets the clock back.
  bool known() const { return known_; }
  void judge(std::int64_t now_ms);

  std::int64_t now_ms();
  // How far store time is behind the wall clock; negative if it is ahead.
  std::int64_t behind_ms() const;
  // A lower bound on how far store time is ahead of most members' clocks.
  std::int64_t ahead_of_members_ms() const;
  // The time lost by running slower, since the last take_lost().
  std::int64_t lost_ms() const { return lost_us_ / 1000; }
  void take_lost() { lost_us_ = 0; }
  // Once lost_ms() reaches `max_ms`, store time runs at full speed again. The default is no limit.
  void limit_loss(std::int64_t max_ms) { lost_max_ms_ = max_ms; }
  bool loss_is_at_limit() const { return lost_max_ms_ && lost_ms() >= *lost_max_ms_; }
  void step(std::int64_t by_ms) { value_us_ += by_ms * 1000; }

 private:
  void set(std::int64_t store_ms);
  std::int64_t passing_ms() const;
  Median median() const;

  Clock& clock_;
  std::function<Median()> median_;
  std::int64_t value_us_ = 0;  // store time at the monotonic time read_us_
  std::int64_t read_us_;
  std::int64_t lost_us_ = 0;
  std::optional<std::int64_t> lost_max_ms_;
  bool known_ = false;  // see known()
};

}  // namespace gantry::replog
