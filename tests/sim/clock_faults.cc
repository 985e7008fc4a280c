// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/clock_faults.h"

#include <fmt/core.h>

namespace gantry::simtest {
namespace {
constexpr std::int64_t kHourMs = 3'600'000;
constexpr std::int64_t kHoursMax = 48;  // a clock that is more than a day behind is not awaited
constexpr std::int64_t kClockTickUs = 300'000;
constexpr std::int64_t kStepsWrittenUs = 1'500'000;  // leaders look at their clock every second
constexpr std::size_t kProbesMax = 30;
constexpr std::int64_t kSlackMs = 100;  // leaders that agree within 10 ms correct nothing
}  // namespace

void ClockFaults::begin(std::int64_t until_us) { tick(until_us); }

void ClockFaults::set_a_clock() {
  if (!are_steps_written_) return;
  if (wrong_ != nullptr) wrong_->clock.skew_ms = 0;
  auto& nodes = cluster_.nodes();
  wrong_ = nodes[static_cast<std::size_t>(
                     cluster_.world.random(static_cast<std::int64_t>(nodes.size())))]
               .get();
  wrong_->clock.skew_ms = (cluster_.world.random(2 * kHoursMax + 1) - kHoursMax) * kHourMs;
}

void ClockFaults::tick(std::int64_t until_us) {
  if (cluster_.world.now_us() >= until_us) return;
  for (const auto& node : cluster_.nodes()) {
    if (!node->leading()) continue;
    node->loop().post([this, target = node.get()] {
      if (!target->leading()) return;
      if (!are_steps_written_) return await_first_steps();
      check_ages(target->storage());
      store_probe(target->storage());
    });
  }
  cluster_.world.at(kClockTickUs, [this, until_us] { tick(until_us); });
}

void ClockFaults::await_first_steps() {
  if (!std::exchange(is_awaiting_, true))
    cluster_.world.at(kStepsWrittenUs, [this] { are_steps_written_ = true; });
}

void ClockFaults::store_probe(storage::Storage& storage) {
  const Probe probe{storage.log().end(), storage.log().store_time_ms(), cluster_.world.now_us()};
  // Trims nothing.
  storage.proposals().trim_log(LogPosition(0), [this, probe](const Result<void>& done) {
    if (!done) return;
    probes_.push_back(probe);
    if (probes_.size() > kProbesMax) probes_.pop_front();
  });
}

// Also on one that does not know yet that it leads no more, as far as it has the probes.
void ClockFaults::check_ages(storage::Storage& storage) const {
  for (const Probe& probe : probes_) {
    if (probe.position >= storage.log().committed()) continue;
    if (probe.position < storage.state().trim_position()) continue;  // it is gone
    const std::int64_t age_ms = storage.store_time().now_ms(probe.position) - probe.store_ms;
    const std::int64_t passed_ms = (cluster_.world.now_us() - probe.at_us) / 1000;
    if (age_ms <= passed_ms + kSlackMs) continue;
    throw Violation{fmt::format(
        "what was stored {} ms ago at {} seems {} ms old: steps={} last={} ahead={} term={}",
        passed_ms, probe.position.v, age_ms, storage.state().clock_steps().all().size(),
        storage.state().clock_steps().since(probe.position),
        storage.state().clock_steps().ahead_ms(), storage.log().term().v)};
  }
}

}  // namespace gantry::simtest
