// SPDX-License-Identifier: Apache-2.0
// Runs time-driven work: delay levels, timers, POP redeliveries and transaction checks. Each is a
// Source that says when it runs next. Sources run only while this member leads. Log shard only.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/lifetime.h"
#include "runtime/loop.h"

namespace gantry::broker {

class Scheduler {
 public:
  class Source;

  explicit Scheduler(runtime::Loop& loop) : loop_(loop) {}
  Scheduler(const Scheduler&) = delete;
  Scheduler& operator=(const Scheduler&) = delete;

  // Call when this member has become the leader and may append.
  void start();
  // Call when leadership ends, or before shutdown.
  void stop();

 private:
  runtime::Loop& loop_;
  std::vector<Source*> sources_;
};

class Scheduler::Source {
 public:
  // The delay until the next run(), or nullopt to wait for a call of wake().
  using Next = std::optional<std::chrono::milliseconds>;
  // Runs again as soon as the event loop has handled the other work that is ready.
  static constexpr Next kAtOnce{std::chrono::milliseconds(0)};
  static constexpr Next kWhenWoken{};

  // `scheduler` must outlive this object.
  explicit Source(Scheduler& scheduler);
  virtual ~Source();
  Source(const Source&) = delete;
  Source& operator=(const Source&) = delete;

 protected:
  // Called when this member becomes the leader. Finds the pending work in the committed state, and
  // returns the delay until the first run().
  virtual Next begin() = 0;
  // Does the work that is due, or a part of it that is short enough not to block the loop.
  virtual Next run() = 0;

  bool active() const { return tenure_.has_value(); }  // between start() and stop()
  bool armed() const { return timer_ != nullptr; }
  // Reschedules the next run(). Requires active().
  void wake(std::chrono::milliseconds in);
  // Wraps a callback so that it does nothing after stop() or destruction. Requires active().
  template <class Function>
  auto guard(Function function) const {
    return tenure_->guard(std::move(function));
  }

 private:
  friend class Scheduler;
  void start();
  void stop();
  void on_time();

  Scheduler& scheduler_;
  std::optional<Lifetime> tenure_;
  std::unique_ptr<runtime::Timer> timer_;
};

}  // namespace gantry::broker
