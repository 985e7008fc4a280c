// SPDX-License-Identifier: Apache-2.0
// A thread that asks the broker whether it leads, again and again, and tells when the judgement is
// another one. The broker holds the question until something changes (docs: /v1/leadership), so a
// change is known in milliseconds and an unchanged state costs two requests a second.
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

// One question to the broker and what became of it.
struct Question {
  std::string known{};  // the state that was waited for
  LeadershipAnswer answer{};
  std::chrono::milliseconds took{};
  int failures = 0;  // questions in a row without an answer, this one included
};

class LeaderWatch {
 public:
  // Called on the watching thread after each question, with what is known now. `term` is 0
  // unless the broker leads.
  using Listener = std::function<void(std::optional<bool> leads, std::int64_t term)>;

  LeaderWatch(std::string host_port, LeaderWatchOptions options, metrics::Registry& registry,
              Listener listener);
  ~LeaderWatch() { stop(); }
  LeaderWatch(const LeaderWatch&) = delete;
  LeaderWatch& operator=(const LeaderWatch&) = delete;

  void start();
  void stop();  // idempotent; waits for a question under way
  const ProgressMonitor& progress() const { return progress_; }
  // The last thing that was seen, for people. Any thread.
  std::string last_seen() const;
  // Until nobody listens at the broker's address, as far as was last seen; false: `timeout` came
  // first. Any thread.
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

// How long to leave the broker alone after that question.
std::chrono::milliseconds pause_after(const Question& question,
                                      std::chrono::milliseconds poll_interval);

}  // namespace gantry::sidecar
