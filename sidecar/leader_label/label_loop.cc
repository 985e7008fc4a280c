// SPDX-License-Identifier: Apache-2.0
#include "sidecar/leader_label/label_loop.h"

#include <pthread.h>

#include <algorithm>
#include <utility>

#include "base/clock.h"
#include "kube/retry.h"
#include "logging/log.h"

namespace gantry::sidecar {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;

constexpr Logger kLog("sidecar");
// After a request that has failed in spite of its attempts. Soon enough for the label to follow
// when the API server is back.
constexpr kube::RetryPolicy kAgain{.first_delay = milliseconds(200),
                                   .delay_max = milliseconds(3000)};
// The retry interval for failures that need an administrator (permissions, certificates).
constexpr milliseconds kAgainAfterRefusal{15'000};

bool passes_by_itself(const Step& step) {
  if (!step.error) return true;
  switch (step.error->failure) {
    case kube::Failure::kConnect:
    case kube::Failure::kAnswer:
    case kube::Failure::kStopped:
      return true;
    case kube::Failure::kStatus:
      return step.error->http_status >= 500 || step.error->http_status == 429 ||
             step.error->is_conflict();
    case kube::Failure::kCredentials:
    case kube::Failure::kTls:
    case kube::Failure::kMalformed:
      return false;
  }
  return false;
}

}  // namespace

LabelLoop::LabelLoop(kube::ApiClient client, const std::string& name_space,
                     const PodIdentity& identity, const LeaderLabel& label,
                     milliseconds check_interval, std::unique_ptr<WaitingReport> refusals,
                     metrics::Registry& registry)
    : client_(std::move(client)),
      metrics_(registry),
      stale_(kube::Pods(client_, name_space), identity.name, label),
      reconciler_(kube::Pods(client_, name_space), identity, label),
      check_interval_(check_interval),
      refusals_(std::move(refusals)) {
  client_.observe([this](const kube::Attempt& attempt) {
    progress_.beat();
    metrics_.attempted(attempt);
  });
}

void LabelLoop::start() {
  thread_ = std::thread([this] { run(); });
}

void LabelLoop::stop() {
  if (!thread_.joinable()) return;
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
    wake();
  }
  thread_.join();
}

void LabelLoop::want(std::optional<bool> leads, std::int64_t term) {
  const std::lock_guard lock(mutex_);
  if (status_.leads == leads && status_.term == term) return;
  status_.leads = leads;
  status_.term = term;
  status_.in_step = false;
  wake();
}

std::int64_t LabelLoop::look_now() {
  const std::lock_guard lock(mutex_);
  look_ = true;
  wake();
  return ++looks_asked_;
}

// Requires mutex_. Interrupts the pauses of a running step, whose input is now stale.
void LabelLoop::wake() {
  woken_ = true;
  newer_.request_stop();
  changed_.notify_all();
}

LabelStatus LabelLoop::status() const {
  const std::lock_guard lock(mutex_);
  return status_;
}

bool LabelLoop::wait_until(const std::function<bool(const LabelStatus&)>& condition,
                           milliseconds timeout) {
  Lock lock(mutex_);
  return changed_.wait_for(lock, timeout, [&] { return condition(status_); });
}

void LabelLoop::run() {
  pthread_setname_np(pthread_self(), "leader-label");
  Lock lock(mutex_);
  while (!stopping_) take_step(lock);
}

void LabelLoop::take_step(Lock& lock) {
  newer_ = std::stop_source();
  woken_ = false;
  const auto leads = status_.leads;
  const std::int64_t term = status_.term;
  const std::int64_t now = system_clock().steady_us();
  const bool look = std::exchange(look_, false) || now >= look_at_us_;
  const std::int64_t asked = looks_asked_;
  const std::stop_token stop = newer_.get_token();
  lock.unlock();

  progress_.beat();
  const Step step = reconciler_.step(leads, term, look, stop);
  progress_.rest();
  const bool looked = look && reconciler_.pod().has_value();
  if (look && (looked || step.result == StepResult::kLost)) {
    look_at_us_ = now + microseconds(check_interval_).count();
  }
  report(step);

  lock.lock();
  // A requested read that failed stays pending.
  if (look && !looked && step.result == StepResult::kFailed) look_ = true;
  if (looked) status_.last_look = asked;
  status_.in_step =
      step.result == StepResult::kInStep && status_.leads == leads && status_.term == term;
  status_.lost = step.result == StepResult::kLost;
  if (reconciler_.pod()) status_.deleting = reconciler_.pod()->deleting;
  if (look || step.error) {
    status_.refused = step.error && (step.error->is_status(401) || step.error->is_status(403));
  }
  status_.uid = reconciler_.uid();
  status_.obstacle = step.obstacle;
  metrics_.in_step(status_.in_step);
  changed_.notify_all();
  lock.unlock();

  if (looked) stale_.look_again();
  const bool has_label = step.result == StepResult::kInStep && leads == true;
  const Step last = has_label ? remove_stale_labels(term, stop) : step;
  const bool refused = last.error && last.error->is_status(403);
  refusals_->note(
      refused ? "The leader label cannot be updated: " + last.error->describe() + kGrantIt : "");
  const milliseconds pause = next_pause(last);

  lock.lock();
  changed_.wait_for(lock, pause, [this] { return woken_ || stopping_; });
}

// A failure is tried again, but it does not put the label of this pod out of step.
Step LabelLoop::remove_stale_labels(std::int64_t term, const std::stop_token& stop) {
  const auto removed = stale_.remove_before(term, stop);
  progress_.rest();
  if (removed) return {.result = StepResult::kInStep};
  const kube::ApiError& error = removed.error();
  if (error.failure != kube::Failure::kStopped && !error.is_conflict()) {
    static RateLimit limit(60'000);
    kLog.warn(limit, "a former leader may still have the leader label: {}", error.describe());
    metrics_.failed(error.failure);
  }
  return {.result = StepResult::kFailed, .error = error};
}

milliseconds LabelLoop::next_pause(const Step& step) {
  if (step.result != StepResult::kFailed) {
    failures_ = 0;
    const std::int64_t left_us = look_at_us_ - system_clock().steady_us();
    return std::max(milliseconds(0), milliseconds((left_us + 999) / 1000));
  }
  ++failures_;
  if (!passes_by_itself(step)) return kAgainAfterRefusal;
  return kube::backoff(kAgain, failures_, std::uniform_real_distribution(0.0, 1.0)(random_));
}

void LabelLoop::report(const Step& step) {
  if (step.error && step.error->failure == kube::Failure::kStopped) return;
  if (step.error) metrics_.failed(step.error->failure);
  if (step.changed) {
    metrics_.changed(*step.changed);
    kLog.info("leader label {}", *step.changed ? "set" : "removed");
  }
  if (std::exchange(reported_, step.obstacle) == step.obstacle) return;
  if (step.obstacle.empty()) {
    kLog.info("the leader label matches the broker's role");
  } else if (step.result == StepResult::kUnknown) {
    kLog.info("{}", step.obstacle);
  } else {
    kLog.warn("the leader label cannot be updated: {}", step.obstacle);
  }
}

}  // namespace gantry::sidecar
