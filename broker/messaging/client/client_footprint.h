// SPDX-License-Identifier: Apache-2.0
// Estimates the memory that heartbeats use in ClientManager's tables. Pure functions.
#pragma once

#include <cstddef>
#include <string_view>

#include "broker/messaging/client/client_manager.h"
#include "protocol/heartbeat.h"

namespace gantry::broker {

// A client as a member of one group.
std::size_t footprint(std::string_view group, const ClientChannel& client);
// A producer's entry in the index by client id, which remains after it leaves its groups.
std::size_t footprint_of_id(std::string_view client_id);
// A queued heartbeat.
std::size_t footprint(const protocol::HeartbeatData& heartbeat);
// An upper bound of the bytes that processing the heartbeat adds.
std::size_t growth_by(const ClientManager& known, const ClientChannel& client,
                      const protocol::HeartbeatData& heartbeat);

}  // namespace gantry::broker
