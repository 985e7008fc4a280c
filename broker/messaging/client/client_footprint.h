// SPDX-License-Identifier: Apache-2.0
// Estimates the memory that heartbeats use in ClientManager's tables. Pure functions.
#pragma once

#include <cstddef>
#include <string_view>

#include "broker/messaging/client/client_manager.h"
#include "memory/estimates.h"
#include "protocol/heartbeat.h"

namespace gantry::broker {

// Returns the bytes that a client's membership in one ConsumerGroup or ProducerGroup uses.
template <class Group>
std::size_t footprint(std::string_view group, const ClientChannel& client) {
  return 2 * memory::key_bytes(group) + sizeof(Group) + memory::kNodeBytes + sizeof(client) +
         memory::text_bytes(client.client_id) + memory::text_bytes(client.address);
}
// Returns the bytes needed to look up a producer by client id. They stay in use after the producer
// leaves its groups.
std::size_t footprint_of_id(std::string_view client_id);
// Returns the bytes that a heartbeat uses while it waits to be processed.
std::size_t footprint(const protocol::HeartbeatData& heartbeat);
// Returns the most bytes that the heartbeat can add to the tables of `known`.
std::size_t growth_by(const ClientManager& known, const ClientChannel& client,
                      const protocol::HeartbeatData& heartbeat);

}  // namespace gantry::broker
