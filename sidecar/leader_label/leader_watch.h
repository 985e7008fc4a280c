// SPDX-License-Identifier: Apache-2.0
// A thread that long-polls the broker's role (/v1/leadership) and reports it to a listener. A
// change is seen within milliseconds, and an unchanged state costs two requests a second.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "metrics/metrics.h"
#include "sidecar/common/broker_client.h"
#include "sidecar/common/progress_monitor.h"
#include "sidecar/common/sidecar_metrics.h"
#include "sidecar/leader_label/leader_judgement.h"

namespace gantry::sidecar {

struct LeaderWatchOptions {
  std::chrono::milliseconds poll_interval{200};
  std::chrono::milliseconds broker_timeout{3000};
};

// One request to the broker, and its outcome.
struct Question {
  std::string known{};  // the state that was waited for
  LeadershipAnswer answer{};
  std::chrono::milliseconds took{};
  int failures = 0;  // consecutive requests without a response, including this one
};

class LeaderWatch {
 public:
  // Runs on the watch's thread after each request. `term` is 0 unless the broker leads.
  using Listener = std::function<void(std::optional<bool> leads, std::int64_t term)>;

  LeaderWatch(std::string host_port, LeaderWatchOptions options, metrics::Registry& registry,
              Listener listener);
  ~LeaderWatch() { stop(); }
  LeaderWatch(const LeaderWatch&) = delete;
  LeaderWatch& operator=(const LeaderWatch&) = delete;

  void start();
  void stop();  // idempotent; waits for a request in flight
  const ProgressMonitor& progress() const { return progress_; }
  // Describes the last response in human-readable form. Any thread.
  std::string last_seen() const;
  // Blocks until the broker's port is seen closed. Returns false after `timeout`. Any thread.
  bool wait_until_gone(std::chrono::milliseconds timeout) const;

 private:
  void run(const std::stop_token& stop);
  Question ask();
  void remember(const LeadershipAnswer& answer);

  const BrokerClient client_;
  const LeaderWatchOptions options_;
  const Listener listener_;
  BrokerMetrics metrics_;
  LeaderJudgement judgement_;
  std::string state_;      // the broker's, as it last answered
  std::int64_t term_ = 0;  // the last one in which it led
  int failures_ = 0;
  ProgressMonitor progress_;
  mutable std::mutex mutex_;
  mutable std::condition_variable seen_;
  std::string last_seen_ = "not asked yet";  // guarded by mutex_, as is the next
  bool gone_ = false;
  std::jthread thread_;
};

// Returns the pause before the next request.
std::chrono::milliseconds pause_after(const Question& question,
                                      std::chrono::milliseconds poll_interval);

}  // namespace gantry::sidecar
