// SPDX-License-Identifier: Apache-2.0
// `gantry-sidecar drain`, the preStop hook: puts the broker into maintenance and blocks until it
// has transferred leadership. The broker also lingers, because Services route new connections to a
// terminating pod until every node has updated its rules.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "base/clock.h"

namespace gantry::sidecar {

struct DrainOptions {
  std::string host_port;
  std::chrono::milliseconds timeout{30'000};  // includes `linger`
  std::chrono::milliseconds linger{0};        // how long the broker keeps serving
  std::chrono::milliseconds poll_interval{200};
};

enum class Drained : std::uint8_t {
  kMoved,       // the broker is not the leader
  kGone,        // there is no broker
  kAlone,       // there is no other voter; the broker now rejects new messages
  kImpossible,  // the maintenance request was rejected, or its response is invalid
  kTimedOut,
};

struct DrainOutcome {
  Drained drained = Drained::kTimedOut;
  std::string text{};  // human-readable
};

DrainOutcome drain(const DrainOptions& options, const Clock& clock = system_clock());

}  // namespace gantry::sidecar
