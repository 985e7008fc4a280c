// SPDX-License-Identifier: Apache-2.0
// Backpressure: tells the messaging layer when a client reads its responses too slowly.
#pragma once

#include <cstddef>

#include "broker/common/backlog_scheduler.h"
#include "broker/frontend/remoting/connection_directory.h"
#include "broker/frontend/remoting/requests.h"

namespace gantry::broker {

// Pulls wait while their connection has more unsent bytes than this. The amount is enough to keep
// the socket busy until the next response is ready.
inline constexpr std::size_t kOutputForPulls = 128U << 10;
// POP requests wait while their connection has more unsent bytes than this. The limit is higher
// than for pulls, so that pulls on the same connection cannot starve them.
inline constexpr std::size_t kOutputForPops = 4 * kOutputForPulls;

inline Congested pop_congestion(RemotingContext& context, const Exchange& exchange) {
  return [&context, id = exchange.connection().id()] {
    const net::Connection* const connection = context.connections.find(id);
    return connection != nullptr && connection->output_pending() > kOutputForPops;
  };
}

}  // namespace gantry::broker
