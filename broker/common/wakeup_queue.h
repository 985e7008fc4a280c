// SPDX-License-Identifier: Apache-2.0
// Runs long-polling requests that new messages have woken. They run at the end of the loop
// iteration, so that one response carries all of that iteration's messages. Each iteration runs
// only a limited batch, to keep the loop responsive. Log shard only.
#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "runtime/loop.h"

namespace gantry::broker {

// `Held` points to a request's place.
template <class Held>
class WakeupQueue final : private runtime::IterationHook {
 public:
  static constexpr std::size_t kPerIteration = 500;
  // The time limit for running woken requests per loop iteration. Large responses are slow.
  static constexpr std::int64_t kIterationUs = 1000;
  // Callers must start no new long polls while this many woken requests are queued.
  static constexpr std::size_t kBackpressureThreshold = 50 * kPerIteration;

  WakeupQueue(runtime::Loop& loop, const Clock& clock, std::function<void(Held)> run)
      : IterationHook(Phase::kCommit), loop_(loop), clock_(clock), run_(std::move(run)) {}
  ~WakeupQueue() override { loop_.unschedule(*this); }

  // Add woken requests here, then call run_after_iteration() or run().
  std::vector<Held>& added() { return added_; }
  void run_after_iteration() {
    if (!added_.empty()) loop_.schedule(*this);
  }
  void run() {
    for (Held& held : added_) due_.push_back(std::move(held));
    added_.clear();
    std::int64_t now_us = clock_.steady_us();
    const std::int64_t end_us = now_us + kIterationUs;
    for (std::size_t i = 0; i < kPerIteration && !due_.empty() && now_us < end_us; ++i) {
      Held held = std::move(due_.front());
      due_.pop_front();
      held->arrived_us = now_us;
      run_(std::move(held));
      if (!due_.empty()) now_us = clock_.steady_us();
    }
    if (due_.empty()) return;
    timer_ = loop_.after(std::chrono::milliseconds(0), [this] { run(); });
  }
  void run_all() {
    do {
      run();
    } while (!due_.empty());
  }
  bool backpressured() const { return due_.size() >= kBackpressureThreshold; }

 private:
  void on_iteration_end() override { run(); }

  runtime::Loop& loop_;
  const Clock& clock_;
  std::function<void(Held)> run_;
  std::vector<Held> added_;
  std::deque<Held> due_;  // oldest first
  std::unique_ptr<runtime::Timer> timer_;
};

}  // namespace gantry::broker
