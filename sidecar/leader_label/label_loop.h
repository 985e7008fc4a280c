// SPDX-License-Identifier: Apache-2.0
// Runs the LeaderLabelReconciler on a thread: after each change of the broker's role, periodically
// with a fresh read of the pod, and with backoff after failures. Once a new leader has its label,
// the thread removes those of former leaders.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <random>
#include <stop_token>
#include <string>
#include <thread>

#include "kube/api_client.h"
#include "metrics/metrics.h"
#include "sidecar/common/progress_monitor.h"
#include "sidecar/common/sidecar_metrics.h"
#include "sidecar/events/waiting_report.h"
#include "sidecar/leader_label/leader_label_reconciler.h"
#include "sidecar/leader_label/stale_labels.h"

namespace gantry::sidecar {

struct LabelStatus {
  std::optional<bool> leads{};     // the desired state of the label
  std::int64_t term = 0;           // in which the broker leads
  bool in_step = false;            // the label is known to match `leads`
  bool lost = false;               // there is no such pod any more
  std::optional<bool> deleting{};  // the pod is being deleted
  bool refused = false;            // the last request was denied, so `deleting` may be stale
  std::string uid{};
  std::string obstacle{"the pod has not been read yet"};
  std::int64_t last_look = 0;  // see look_now()
};

class LabelLoop {
 public:
  LabelLoop(kube::ApiClient client, const std::string& name_space, const PodIdentity& identity,
            const LeaderLabel& label, std::chrono::milliseconds check_interval,
            std::unique_ptr<WaitingReport> refusals, metrics::Registry& registry);
  ~LabelLoop() { stop(); }
  LabelLoop(const LabelLoop&) = delete;
  LabelLoop& operator=(const LabelLoop&) = delete;

  void start();
  void stop();  // idempotent; waits for a request in flight

  // Any thread.
  void want(std::optional<bool> leads, std::int64_t term);
  // Requests a read of the pod, and returns the value that `last_look` reaches after it. A read in
  // flight does not count, because its result may be stale.
  std::int64_t look_now();
  LabelStatus status() const;
  // Returns false if the condition does not hold within `timeout`.
  bool wait_until(const std::function<bool(const LabelStatus&)>& condition,
                  std::chrono::milliseconds timeout);
  const ProgressMonitor& progress() const { return progress_; }

 private:
  using Lock = std::unique_lock<std::mutex>;

  void run();
  void take_step(Lock& lock);
  std::chrono::milliseconds next_pause(const Step& step);
  Step remove_stale_labels(std::int64_t term, const std::stop_token& stop);
  void report(const Step& step);
  void wake();

  kube::ApiClient client_;
  ApiMetrics metrics_;
  StaleLabels stale_;
  LeaderLabelReconciler reconciler_;
  const std::chrono::milliseconds check_interval_;
  const std::unique_ptr<WaitingReport> refusals_;  // label thread only
  ProgressMonitor progress_;
  int failures_ = 0;  // steps in a row; label thread only
  std::minstd_rand random_{std::random_device{}()};
  std::string reported_;         // the obstacle that was logged last; label thread only
  std::int64_t look_at_us_ = 0;  // steady; label thread only

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  LabelStatus status_;      // guarded by mutex_, as are the others
  std::stop_source newer_;  // interrupts a step whose input is stale
  std::int64_t looks_asked_ = 0;
  bool woken_ = false, look_ = false, stopping_ = false;
  std::thread thread_;
};

}  // namespace gantry::sidecar
