// SPDX-License-Identifier: Apache-2.0
// Finds the readiness failures that need an administrator, and adds advice. Does no I/O.
#pragma once

#include <optional>
#include <string>

#include "sidecar/common/broker_client.h"

namespace gantry::sidecar {

inline constexpr const char* kBrokerNotReady = "BrokerNotReady";  // the fallback reason
inline constexpr const char* kBrokerReady = "BrokerReady";

struct ReadinessProblem {
  std::string reason{};   // of the Event
  std::string message{};  // the cause, followed by advice
};

// Describes the first failed check that will not pass by itself. Returns nullopt if there is none,
// or if the broker's readiness is unknown.
std::optional<ReadinessProblem> find_readiness_problem(const ReadinessAnswer& answer);

}  // namespace gantry::sidecar
