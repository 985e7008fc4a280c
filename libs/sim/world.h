// SPDX-License-Identifier: Apache-2.0
// Simulated time: a virtual clock and a queue of future events, on one thread. Equal seeds give
// equal runs. For tests only.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <queue>
#include <random>
#include <utility>
#include <vector>

#include "base/clock.h"

namespace gantry::sim {

// Thrown by World::spend() when a run exceeds its step limit, which suggests an endless loop.
struct StepsExhausted {
  std::int64_t at_us;
  std::uint64_t steps;
};

class World {
 public:
  using Event = std::move_only_function<void()>;

  explicit World(std::uint64_t seed) : random_(seed) {}

  std::int64_t now_us() const { return now_us_; }
  // Runs `event` after `delay_us`. Simultaneous events run in the order they were scheduled.
  void at(std::int64_t delay_us, Event event) {
    if (free_.empty()) free_.push_back(&slots_.emplace_back());
    *free_.back() = std::move(event);
    events_.push({now_us_ + std::max<std::int64_t>(delay_us, 0), next_++, free_.back()});
    free_.pop_back();
  }
  // Runs the events that are due up to `until_us`.
  void run_until(std::int64_t until_us) {
    while (!events_.empty() && events_.top().at_us <= until_us) step();
    now_us_ = std::max(now_us_, until_us);
  }
  bool step() {
    if (events_.empty()) return false;
    const Entry entry = events_.top();
    events_.pop();
    now_us_ = std::max(now_us_, entry.at_us);
    Event event = std::exchange(*entry.event, nullptr);
    free_.push_back(entry.event);
    spend();
    event();
    return true;
  }
  // Time passes while nothing runs, as on suspended machines. Overdue events keep their order.
  void leap(std::int64_t us) { now_us_ += us; }
  std::uint64_t steps() const { return steps_; }
  // The step limit. Unlike a timeout, it stops a given seed at the same point on every machine.
  std::uint64_t steps_max = UINT64_MAX;
  // Counts a step: an event, or an action that one event could repeat forever, such as a disk
  // write.
  void spend() {
    if (++steps_ > steps_max) throw StepsExhausted{now_us_, steps_max};
  }

  // Returns a number in [0, bound).
  std::int64_t random(std::int64_t bound) {
    return static_cast<std::int64_t>(random_() %
                                     static_cast<std::uint64_t>(std::max<std::int64_t>(bound, 1)));
  }
  // Returns true with probability 1/n.
  bool one_in(std::int64_t n) { return random(n) == 0; }
  std::uint64_t seed() { return random_(); }

 private:
  struct Entry {
    std::int64_t at_us;
    std::uint64_t order;
    Event* event;  // in slots_
    bool operator<(const Entry& other) const {
      return at_us != other.at_us ? at_us > other.at_us : order > other.order;
    }
  };

  std::mt19937_64 random_;
  std::int64_t now_us_ = 0;
  std::uint64_t next_ = 0, steps_ = 0;
  std::priority_queue<Entry> events_;
  std::vector<Event*> free_;
  std::deque<Event> slots_;
};

// A machine's clock: its wall time may be off and jump.
class SimClock final : public Clock {
 public:
  explicit SimClock(World& world) : world_(world) {}
  std::int64_t wall_ms() const override { return kEpochMs + skew_ms + world_.now_us() / 1000; }
  std::int64_t steady_us() const override { return 1 + world_.now_us(); }
  std::int64_t skew_ms = 0;

 private:
  static constexpr std::int64_t kEpochMs = 1'700'000'000'000;
  World& world_;
};

}  // namespace gantry::sim
