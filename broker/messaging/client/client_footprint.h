// SPDX-License-Identifier: Apache-2.0
// What ClientManager's tables take for what heartbeats say. Pure functions.
#pragma once

#include <cstddef>
#include <string_view>

#include "broker/messaging/client/client_manager.h"
#include "protocol/heartbeat.h"

namespace gantry::broker {

// A client as a member of one group.
std::size_t footprint(std::string_view group, const ClientChannel& client);
// A producer as it is found by its client id. This stays when it leaves its groups.
std::size_t footprint_of_id(std::string_view client_id);
// A heartbeat that waits for its turn.
std::size_t footprint(const protocol::HeartbeatData& heartbeat);
// What taking the heartbeat adds, at most.
std::size_t growth_by(const ClientManager& known, const ClientChannel& client,
                      const protocol::HeartbeatData& heartbeat);

}  // namespace gantry::broker
