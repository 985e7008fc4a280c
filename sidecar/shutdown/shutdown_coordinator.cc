// SPDX-License-Identifier: Apache-2.0
#include "sidecar/shutdown/shutdown_coordinator.h"

#include "logging/log.h"

namespace gantry::sidecar {
namespace {
constexpr Logger kLog("sidecar");
}  // namespace

ShutdownDecision ShutdownCoordinator::ask(Leaving leaving, std::chrono::seconds left) {
  const std::lock_guard lock(mutex_);
  const ShutdownDecision answer = rules_.judge(wanted_.look_at_end(), leaving, left);
  report_.note(answer.go
                   ? std::string()
                   : "The pod is terminating and waits for permission to stop: " + answer.why);
  if (answer.go)
    kLog.info("the broker may {}: {}",
              answer.drain ? "continue its shutdown" : "stop without draining", answer.why);
  return answer;
}

}  // namespace gantry::sidecar
