// SPDX-License-Identifier: Apache-2.0
#include "storage/store_time.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>

#include "logging/log.h"
#include "state/commands.h"

namespace gantry::storage {
namespace {

constexpr Logger kLog("storage");
constexpr std::chrono::seconds kPeriod{1};
constexpr std::int64_t kAgreeMs = 10;               // smaller differences are not corrected
constexpr std::int64_t kWorthTellingMs = 1000;      // members' clocks normally differ by less
constexpr std::int64_t kLostMaxMs = 30'000;         // lost time is recorded once it reaches this
constexpr std::int64_t kAwaitedMaxMs = 86'400'000;  // beyond this, step back instead of slowing

}  // namespace

StoreTime::StoreTime(runtime::Loop& loop, replog::Log& log, const state::StateMachine& state,
                     state::Proposals& proposals)
    : log_(log),
      state_(state),
      proposals_(proposals),
      timer_(loop.every(kPeriod, [this] { follow_wall_clock(); })) {}

void StoreTime::begin_term() {
  leading_ = true;
  slow_ = false;
  steps_ = state_.clock_steps();
  stepped_ms_ = state_.timers().stepped_ms();
  replog::StoreClock& clock = log_.store_clock();
  // Below kClockStepsLevel, use the wall clocks, as the writer of that log did. This member may
  // have received the last record late, and without steps that error could not be corrected.
  const bool has_steps = state_.feature_level() >= state::kClockStepsLevel;
  if (!clock.known() || !has_steps) {
    clock.judge(clock.judged_wall_ms() + steps_.ahead_ms());
  }
  slow_from_ = log_.end();
  clock.limit_loss(kAgreeMs);
  follow_wall_clock();
}

std::int64_t StoreTime::now_ms(LogPosition stored) {
  const std::int64_t now_ms = log_.store_time_ms() - steps_.since(stored);
  return stored < slow_from_ ? now_ms + log_.store_clock().lost_ms() : now_ms;
}

std::int64_t StoreTime::passed_ms() {
  return log_.store_time_ms() - stepped_ms_ + log_.store_clock().lost_ms();
}

// Appends the step to the log. Returns false if it was rejected, and so must not take effect.
bool StoreTime::write_down(const state::ClockStep& step) {
  const auto refused = std::make_shared<bool>(false);
  proposals_.step_clock(step, [refused](const Result<void>& done) { *refused = !done; });
  if (*refused) return false;
  steps_.add(step);
  stepped_ms_ += step.by_ms;
  return true;
}

void StoreTime::follow_wall_clock() {
  if (!leading_) return;
  log_.store_time_ms();  // updates lost_ms() before it is recorded
  replog::StoreClock& clock = log_.store_clock();
  // Without a majority, the members' clocks are unknown. A record that says so could be committed
  // after a restart, and the next leader would then take the set's downtime for a clock step.
  if (const bool are_clocks_known = clock.judged_wall_ms() >= 0; !are_clocks_known) return;
  const std::int64_t behind_ms = clock.behind_ms();
  const bool step = behind_ms > kAgreeMs || behind_ms < -kAwaitedMaxMs;
  if (!write_down_lost(!step && behind_ms < -kAgreeMs, behind_ms) || !step) return;
  // Step first, so that the step's record has the new time. It may be the next leader's last one.
  const LogPosition before = log_.end();
  clock.step(behind_ms);
  if (!write_down({before, behind_ms, clock.ahead_of_members_ms()})) {
    return clock.step(-behind_ms);
  }
  if (std::abs(behind_ms) < kWorthTellingMs) return;
  kLog.warn(
      "the wall clock is {} ms {} store times, which are adjusted to it; delays are not affected",
      std::abs(behind_ms), behind_ms > 0 ? "ahead of" : "behind");
}

// Records the time lost by running slow. A change of speed is recorded at once, because a restarted
// member derives store time from the log. Returns false if the record was rejected.
bool StoreTime::write_down_lost(bool slow, std::int64_t behind_ms) {
  replog::StoreClock& clock = log_.store_clock();
  const std::int64_t lost_ms = clock.lost_ms();
  // At most next_ms is lost before the next record. Until then:
  // store time - members' wall clocks >= ahead_ms.
  const std::int64_t next_ms = slow ? std::min(kLostMaxMs + kWorthTellingMs, -behind_ms) : 0;
  const std::int64_t now_ahead_ms = clock.ahead_of_members_ms();
  const std::int64_t ahead_ms = now_ahead_ms - next_ms;
  const bool due = slow != slow_ || lost_ms >= kLostMaxMs || clock.loss_is_at_limit() ||
                   (!slow && lost_ms > kAgreeMs) || now_ahead_ms < steps_.ahead_ms() - kAgreeMs ||
                   ahead_ms > steps_.ahead_ms() + kLostMaxMs;
  if (due && !write_down({slow_from_, -lost_ms, ahead_ms})) return false;
  if (due || !slow) {
    slow_ = slow;
    clock.take_lost();
    // If store time lost more than the log allows for and this leader failed, a restarted successor
    // would count the difference as time that has passed.
    clock.limit_loss(slow ? next_ms : kAgreeMs);
    slow_from_ = log_.end();
  }
  return true;
}

}  // namespace gantry::storage
