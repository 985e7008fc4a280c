// SPDX-License-Identifier: Apache-2.0
// Says in an Event of the own pod what is waited for, when that lasts, when it changes, and now and
// then again.
// Posting that fails is tried again later, and nothing depends on it. One thread at a time.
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

  // Empty: nothing is waited for.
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
  std::int64_t since_us_ = 0;       // it has waited; steady, 0: it does not
  std::int64_t not_before_us_ = 0;  // the next Event
  std::string said_;
  std::int64_t said_us_ = 0;
};

}  // namespace gantry::sidecar
