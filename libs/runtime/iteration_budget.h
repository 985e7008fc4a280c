// SPDX-License-Identifier: Apache-2.0
// Keeps a loop iteration short by giving each connection of a server a time slice. Once the
// iteration's total budget is spent, the remaining connections get a minimal slice. Shard only.
#pragma once

#include <chrono>

#include "runtime/longest_iteration.h"

namespace gantry::runtime {

class IterationBudget {
 public:
  using Clock = std::chrono::steady_clock;

  explicit IterationBudget(Clock::duration for_each) : for_each_(for_each) {}

  // Starts timing one connection, and returns its deadline.
  Clock::time_point begin(Clock::time_point now = Clock::now()) {
    began_ = now;
    LongestIteration::of_this_thread().begin_requests(began_);
    return began_ + (spent_ < kForAll ? for_each_ : kMoment);
  }
  void end() {
    const Clock::time_point now = Clock::now();
    spent_ += now - began_;
    LongestIteration::of_this_thread().end_requests(now);
  }
  void end_iteration() { spent_ = {}; }

 private:
  static constexpr Clock::duration kForAll = std::chrono::milliseconds(10);
  static constexpr Clock::duration kMoment = std::chrono::microseconds(200);

  const Clock::duration for_each_;
  Clock::time_point began_{};
  Clock::duration spent_{};
};

}  // namespace gantry::runtime
