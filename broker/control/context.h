// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "access/signature.h"
#include "broker/messaging/context.h"
#include "net/client_security.h"

namespace gantry::broker {

// The environment of the control and front-end layers. It adds this member's identity on the
// network, and holds no service. Log shard only.
struct BrokerContext : MessagingContext {
  std::string& address;            // brokerIP1:listenPort, as advertised to clients and tools
  const std::string http_address;  // brokerIP1:httpPort
  const access::LiveCredentials member{};  // presented to other members and to NameServers
  const net::ClientSecurity member_security{};
  const std::int64_t started_ms = clock.wall_ms();
};

}  // namespace gantry::broker
