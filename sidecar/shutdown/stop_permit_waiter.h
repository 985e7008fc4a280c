// SPDX-License-Identifier: Apache-2.0
// The preStop hook's side of shutdown_coordinator.h: waits until the sidecar of the pod says that
// the broker may go. Blocks.
#pragma once

#include <chrono>
#include <string>

#include "base/clock.h"
#include "sidecar/shutdown/broker_over_http.h"
#include "sidecar/shutdown/shutdown_coordinator.h"

namespace gantry::sidecar {

class StopPermitWaiter {
 public:
  // `host_port`: of the sidecar's HTTP; empty: nobody is asked. `wait`: for both steps together.
  StopPermitWaiter(std::string host_port, SetClient broker, std::chrono::seconds wait,
                   const Clock& clock = system_clock());

  // The last answer. If the sidecar gives none after some questions, the hook asks the broker set
  // itself.
  ShutdownDecision wait_for(Leaving leaving);

 private:
  ShutdownDecision wait_without_sidecar(Leaving leaving);
  std::chrono::seconds left() const;

  const std::string host_port_;
  BrokerOverHttp broker_;
  ShutdownRules rules_;
  const Clock& clock_;
  const std::int64_t until_us_;
  bool set_goes_on_ = false;  // the sidecar has said so: the whole set is not ending
};

// Of the answer's body, and back.
std::string to_json(const ShutdownDecision& answer);
std::string_view to_string(Leaving leaving);  // "drains", "stops"

}  // namespace gantry::sidecar
