// SPDX-License-Identifier: Apache-2.0
// Runs what comes back later: messages of the delay levels, and checks of open transactions. Each
// of them is a source that says when it wants to run next. Sources run only while this member
// leads. Log shard only.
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

  // This member leads, and may decide.
  void start();
  // It does not any more, or is about to stop.
  void stop();

 private:
  runtime::Loop& loop_;
  std::vector<Source*> sources_;
};

class Scheduler::Source {
 public:
  // How long it can wait.
  using Next = std::optional<std::chrono::milliseconds>;
  static constexpr Next kAtOnce{std::chrono::milliseconds(0)};  // others have their turn before
  static constexpr Next kWhenWoken{};

  // The scheduler outlives its sources.
  explicit Source(Scheduler& scheduler);
  virtual ~Source();
  Source(const Source&) = delete;
  Source& operator=(const Source&) = delete;

 protected:
  // Continues where the committed state says.
  virtual Next begin() = 0;
  // Does what is due, or a part of it that does not keep others waiting.
  virtual Next run() = 0;

  bool active() const { return tenure_.has_value(); }  // between start() and stop()
  bool armed() const { return timer_ != nullptr; }
  // Replaces the time that was set. Only while active.
  void wake(std::chrono::milliseconds in);
  // For what a source waits for: it does nothing when a stop() has come between. Only while active.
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
