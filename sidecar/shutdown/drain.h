// SPDX-License-Identifier: Apache-2.0
// `gantry-sidecar drain`, the preStop hook: puts the broker into maintenance and blocks until it
// has transferred leadership. A former leader then lingers to forward the requests that the leader
// Service still routes to it.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "base/clock.h"

namespace gantry::sidecar {

struct DrainOptions {
  std::string host_port;
  std::chrono::milliseconds timeout{30'000};  // includes `linger`
  std::chrono::milliseconds linger{0};        // the wait after a leadership transfer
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
