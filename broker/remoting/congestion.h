// SPDX-License-Identifier: Apache-2.0
// Tells the core when a remoting client does not keep up with its answers.
#pragma once

#include <cstddef>

#include "broker/core/backlog.h"
#include "broker/core/requests.h"

namespace gantry::broker {

inline Congested congestion_of(BrokerContext& context, const Exchange& exchange) {
  return [&context, id = exchange.connection().id()] {
    // This much output keeps a socket busy until the next answer is there.
    constexpr std::size_t kCongestedBytes = 128U << 10;
    const net::Connection* const connection = context.connections.find(id);
    return connection != nullptr && connection->output_pending() > kCongestedBytes;
  };
}

}  // namespace gantry::broker
