// SPDX-License-Identifier: Apache-2.0
#include "replog/store_clock.h"

#include <algorithm>

namespace gantry::replog {
namespace {
constexpr std::int64_t kStoreMsMax = 1'000'000'000'000'000;  // the year 33658; peers may send more
// 1/kSlowness of the time is lost while the wall clock is behind
constexpr std::int64_t kSlowness = 4;
constexpr std::int64_t kFreshUs = 100;      // now_ms() reuses its result for this long
constexpr std::int64_t kCloseMs = 500;      // roughly the error in measuring another member's clock
constexpr std::int64_t kRecentMs = 30'000;  // a record that is no older counts as just written
}  // namespace

StoreClock::Median StoreClock::Median::of(
    const std::vector<std::optional<std::int64_t>>& clocks_ms) {
  const auto nth = [&](std::size_t n, std::int64_t unknown_ms) {
    std::vector<std::int64_t> sorted;
    sorted.reserve(clocks_ms.size());
    for (const auto& clock_ms : clocks_ms) sorted.push_back(clock_ms.value_or(unknown_ms));
    std::ranges::sort(sorted);
    return sorted[n];
  };
  return {nth((clocks_ms.size() - 1) / 2, -kStoreMsMax), nth(clocks_ms.size() / 2, kStoreMsMax)};
}

std::int64_t StoreClock::time_of_day_ms() const {
  const std::int64_t own_ms = clock_.wall_ms();
  const std::int64_t judged_ms = judged_wall_ms();
  const bool is_known = judged_ms != -kStoreMsMax;
  return is_known && judged_ms < own_ms - kCloseMs ? judged_ms : own_ms;
}

StoreClock::Median StoreClock::median() const {
  return median_ ? median_() : Median::of({clock_.wall_ms()});
}

void StoreClock::set(std::int64_t store_ms) {
  value_us_ = std::clamp<std::int64_t>(store_ms, 0, kStoreMsMax) * 1000;
  read_us_ = clock_.steady_us();
}

void StoreClock::heard(std::int64_t store_ms) {
  // A record's time can be long past: this member may be catching up, and a restarted leader begins
  // its term with the time of its last record. Taking that for the present would turn the time in
  // between into a clock step. The wall clock, which may have been set, is only the second witness.
  const bool is_recent = (known_ && store_ms >= passing_ms() - kRecentMs) ||
                         (store_ms > 0 && store_ms >= time_of_day_ms() - kRecentMs);
  set(store_ms);
  known_ = is_recent;
}

void StoreClock::recovered(std::int64_t store_ms) {
  set(store_ms);
  known_ = false;
}

void StoreClock::begin_term() {
  lost_us_ = 0;
  if (value_us_ == 0) judge(clock_.wall_ms());
}

void StoreClock::judge(std::int64_t now_ms) {
  known_ = true;
  if (now_ms * 1000 > value_us_) lost_us_ = 0;  // the jump includes the lost time
  set(std::max(value_us_ / 1000, now_ms));
}

std::int64_t StoreClock::now_ms() {
  // Read the monotonic clock first, so that a delay between the two reads errs toward being behind.
  const std::int64_t steady_us = clock_.steady_us();
  const std::int64_t passed_us = std::max<std::int64_t>(steady_us - read_us_, 0);
  if (passed_us < kFreshUs) return value_us_ / 1000;
  const std::int64_t ahead_us = value_us_ + passed_us - (clock_.wall_ms() + 1) * 1000;
  std::int64_t lost_us = std::min(ahead_us, passed_us / kSlowness);
  if (lost_max_ms_) lost_us = std::min(lost_us, *lost_max_ms_ * 1000 - lost_us_);
  lost_us = std::max<std::int64_t>(lost_us, 0);
  value_us_ += passed_us - lost_us;
  lost_us_ += lost_us;
  read_us_ = steady_us;
  return value_us_ / 1000;
}

// Like now_ms(), but never slows down and changes no state.
std::int64_t StoreClock::passing_ms() const {
  return (value_us_ + std::max<std::int64_t>(clock_.steady_us() - read_us_, 0)) / 1000;
}

std::int64_t StoreClock::behind_ms() const {
  const std::int64_t wall_ms = clock_.wall_ms();  // first, so that a delay errs toward less lag
  return wall_ms - passing_ms();
}

std::int64_t StoreClock::ahead_of_members_ms() const {
  const std::int64_t store_ms = passing_ms();
  return store_ms - median().high_ms;
}

}  // namespace gantry::replog
