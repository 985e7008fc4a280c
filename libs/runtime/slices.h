// SPDX-License-Identifier: Apache-2.0
// Runs a long job on the shard in short slices, and serves clients in between
// (docs/internals/adr/0061-periodic-work-in-slices.md). Shard only.
#pragma once

#include <algorithm>
#include <cassert>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/work_budget.h"
#include "runtime/loop.h"

namespace gantry::runtime {

class Slices {
 public:
  static constexpr std::chrono::microseconds kSlice{250};
  // On a saturated loop, slices grow up to this factor, so that the job still ends.
  static constexpr std::int64_t kGrowthMax = 8;

  // Returns true when it has finished, and is called again otherwise. It must not use this object.
  using Step = std::function<bool(WorkBudget&)>;

  Slices(Loop& loop, const Clock& clock) : loop_(loop), clock_(clock) {}

  // Runs the steps in order, and then `done`, which may start the next job. The first slice runs at
  // once, so a small job ends within this call.
  void start(std::vector<Step> steps, Loop::Task done = {}) {
    set_job(std::move(steps), std::move(done));
    run(WorkBudget(kSlice));
  }
  // The same, but the first slice runs in a later loop iteration.
  void start_later(std::vector<Step> steps) {
    set_job(std::move(steps), {});
    pause();
  }
  // Runs the rest of the job now.
  void finish() {
    while (is_running()) run(WorkBudget::unlimited());
  }
  // Drops the job. Its `done` does not run.
  void stop() {
    timer_.reset();
    steps_.clear();
    done_ = nullptr;
  }
  bool is_running() const { return !steps_.empty(); }

 private:
  void set_job(std::vector<Step> steps, Loop::Task done) {
    assert(!is_running() && !steps.empty());
    steps_ = std::move(steps);
    next_ = 0;
    done_ = std::move(done);
  }
  void run(WorkBudget budget) {
    for (; next_ < steps_.size(); ++next_) {
      if (budget.is_spent() || !steps_[next_](budget)) return pause();
    }
    Loop::Task done = std::move(done_);
    stop();
    if (done) done();
  }
  void pause() {
    timer_ = loop_.after(std::chrono::milliseconds(1), [this, paused_us = clock_.steady_us()] {
      constexpr std::int64_t kPauseUsPerSlice = 2000;
      const std::int64_t slices = (clock_.steady_us() - paused_us) / kPauseUsPerSlice;
      run(WorkBudget(kSlice * std::clamp<std::int64_t>(slices, 1, kGrowthMax)));
    });
  }

  Loop& loop_;
  const Clock& clock_;
  std::vector<Step> steps_;
  std::size_t next_ = 0;
  Loop::Task done_;
  std::unique_ptr<Timer> timer_;
};

}  // namespace gantry::runtime
