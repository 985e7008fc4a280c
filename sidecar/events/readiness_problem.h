// SPDX-License-Identifier: Apache-2.0
// Finds the readiness failures that need an administrator, and adds advice. Does no I/O.
#pragma once

#include <optional>
#include <string>

#include "sidecar/common/broker_client.h"

namespace gantry::sidecar {

// The Event reason for a failed check that has no specific advice.
inline constexpr const char* kBrokerNotReady = "BrokerNotReady";
inline constexpr const char* kBrokerReady = "BrokerReady";

struct ReadinessProblem {
  std::string reason{};   // the `reason` field of the Kubernetes Event
  std::string message{};  // the cause, followed by advice
};

// Describes the first failed check that will not pass by itself. Returns nullopt if there is none,
// or if the broker's readiness is unknown.
std::optional<ReadinessProblem> find_readiness_problem(const ReadinessAnswer& answer);

}  // namespace gantry::sidecar
