// SPDX-License-Identifier: Apache-2.0
// A thread that polls the broker's readiness and posts Kubernetes Events about this pod. Posting is
// best effort: a failure is logged once, counted and retried later.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <thread>

#include "kube/api_client.h"
#include "kube/events.h"
#include "metrics/metrics.h"
#include "sidecar/common/broker_client.h"
#include "sidecar/common/sidecar_metrics.h"
#include "sidecar/events/event_plan.h"

namespace gantry::sidecar {

inline constexpr const char* kReporter = "gantry-sidecar";

struct EventOptions {
  std::chrono::milliseconds delay{30'000};      // a problem is posted once it lasts this long
  std::chrono::milliseconds interval{300'000};  // between two posts of the same problem
};

class EventReporter {
 public:
  // `uid` runs on the reporter's thread and returns the pod's uid, or an empty string if the pod is
  // unknown or has been replaced. No Event is posted without a uid.
  EventReporter(kube::ApiClient client, BrokerClient broker, kube::ObjectReference pod,
                std::function<std::string()> uid, EventOptions options,
                metrics::Registry& registry);
  ~EventReporter() { stop(); }
  EventReporter(const EventReporter&) = delete;
  EventReporter& operator=(const EventReporter&) = delete;

  void start();
  void request_stop() { thread_.request_stop(); }
  void stop();  // idempotent; waits for a request in flight

 private:
  void run(const std::stop_token& stop);
  void post(const kube::Event& event, const std::stop_token& stop);

  kube::ApiClient client_;
  const BrokerClient broker_;
  kube::ObjectReference pod_;
  const std::function<std::string()> uid_;
  const std::chrono::milliseconds poll_interval_;
  kube::Events events_;
  EventPlan plan_;
  EventMetrics metrics_;
  std::string obstacle_;  // the last error logged
  std::jthread thread_;
};

}  // namespace gantry::sidecar
