// SPDX-License-Identifier: Apache-2.0
// Answers the preStop hook of the broker's container, which waits as long as it is told to
// (shutdown_rules.h). The sidecar outlives the broker. Any thread.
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

  // `left`: until the pod is ended whatever anybody says.
  ShutdownDecision ask(Leaving leaving, std::chrono::seconds left);

 private:
  WantedSet& wanted_;
  BrokerOverHttp broker_;
  std::mutex mutex_;
  WaitingReport& report_;  // guarded by mutex_, as are the rules
  ShutdownRules rules_;
};

}  // namespace gantry::sidecar
