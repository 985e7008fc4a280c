// SPDX-License-Identifier: Apache-2.0
// Posts the reason for a long wait as an Event of this pod, and again when it changes or an
// interval has passed. Posting is best effort, and failures are retried. Not thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

#include "errors/cause.h"
#include "kube/api_client.h"
#include "kube/events.h"
#include "metrics/metrics.h"
#include "sidecar/common/sidecar_metrics.h"
#include "sidecar/events/event_reporter.h"

namespace gantry::sidecar {

// The remedy that follows a 403.
inline constexpr const char* kGrantIt =
    ". Grant that permission to the pod's service account; the chart does so with rbac.create=true";

class WaitingReport {
 public:
  // `uid`: see EventReporter.
  WaitingReport(kube::ApiClient client, kube::ObjectReference pod, std::string reason, Cause cause,
                std::function<std::string()> uid, EventOptions options,
                metrics::Registry& registry);

  // An empty text ends the wait.
  void note(const std::string& waiting);

 private:
  kube::ApiClient client_;
  kube::ObjectReference pod_;
  const std::string reason_;
  const Cause cause_;
  const std::function<std::string()> uid_;
  const EventOptions options_;
  kube::Events events_;
  EventMetrics metrics_;
  std::int64_t since_us_ = 0;       // steady time when the wait began, or 0
  std::int64_t not_before_us_ = 0;  // earliest time of the next Event
  std::string said_;
  std::int64_t said_us_ = 0;
};

}  // namespace gantry::sidecar
