// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/schedule/scheduler.h"

#include <cassert>

namespace gantry::broker {

void Scheduler::start() {
  for (Source* source : sources_) source->start();
}

void Scheduler::stop() {
  for (Source* source : sources_) source->stop();
}

Scheduler::Source::Source(Scheduler& scheduler) : scheduler_(scheduler) {
  scheduler.sources_.push_back(this);
}

Scheduler::Source::~Source() { std::erase(scheduler_.sources_, this); }

void Scheduler::Source::start() {
  stop();
  tenure_.emplace();
  if (const Next next = begin()) wake(*next);
}

void Scheduler::Source::stop() {
  timer_.reset();
  tenure_.reset();
}

void Scheduler::Source::wake(std::chrono::milliseconds in) {
  assert(active());
  timer_ = scheduler_.loop_.after(in, [this] { on_time(); });
}

void Scheduler::Source::on_time() {
  timer_.reset();
  if (const Next next = run()) wake(*next);
}

}  // namespace gantry::broker
