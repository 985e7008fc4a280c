// SPDX-License-Identifier: Apache-2.0
// Tells the preStop hook of the broker's container whether the broker can stop now or must wait
// (shutdown_rules.h). It runs in the sidecar, which stops after the broker. Thread-safe.
#pragma once

#include <chrono>
#include <mutex>
#include <string>

#include "sidecar/events/waiting_report.h"
#include "sidecar/membership/wanted_set.h"
#include "sidecar/shutdown/broker_over_http.h"
#include "sidecar/shutdown/shutdown_rules.h"

namespace gantry::sidecar {

class ShutdownCoordinator {
 public:
  ShutdownCoordinator(WantedSet& wanted, SetClient broker, WaitingReport& report,
                      const Clock& clock = system_clock())
      : wanted_(wanted),
        broker_(std::move(broker)),
        report_(report),
        rules_(wanted.pod(), broker_, clock) {}

  // `left` is the time until Kubernetes kills the pod.
  ShutdownDecision ask(Leaving leaving, std::chrono::seconds left);

 private:
  WantedSet& wanted_;
  BrokerOverHttp broker_;
  std::mutex mutex_;
  WaitingReport& report_;  // mutex_ guards report_ and rules_
  ShutdownRules rules_;
};

}  // namespace gantry::sidecar
