// SPDX-License-Identifier: Apache-2.0
// The rules for forwarding a request to a leader that remoting and gRPC have in common: where the
// leader is, how often a request may be forwarded, and when it is too old for that. Each protocol
// keeps its own queue of waiting requests, because their clients' timeouts and retries differ.
// Log shard only.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "broker/frontend/forwarding/stall_detector.h"

namespace gantry::broker {

// The timeout of a forwarded request. Clients cannot shorten it, because a timeout closes the
// connection to the leader, and that connection carries the requests of all clients.
inline constexpr std::chrono::milliseconds kForwardTimeout{3000};
inline constexpr std::string_view kAfterStallRemark =
    "service not available now: this broker was stalled, and does not forward requests that may be "
    "outdated";

class LeaderRoute {
 public:
  // Leadership may move while a request is in flight. The limit prevents forwarding loops.
  static constexpr std::int32_t kHopsMax = 3;

  // The stall detector uses system_clock(), because the timers of the loop follow that clock.
  LeaderRoute(runtime::Loop& loop, std::function<std::string()> address)
      : address_(std::move(address)), stalls_(loop, system_clock()) {}

  // The remoting address of this broker set's leader; empty if it is not known.
  std::string address() const { return address_(); }
  // Returns true shortly after the event loop has stalled. Writes must then be rejected, not
  // forwarded: their client may already have retried elsewhere and sent newer writes.
  bool is_after_stall() const { return stalls_.is_after_stall(); }

 private:
  const std::function<std::string()> address_;
  StallDetector stalls_;
};

}  // namespace gantry::broker
