// SPDX-License-Identifier: Apache-2.0
// Builds the HTTP responses about replication: members, Raft state, maintenance, and whether this
// member can safely restart. Log shard only.
#pragma once

#include <optional>
#include <string>

#include "base/not_ready.h"
#include "broker/control/context.h"
#include "broker/control/replication/maintenance.h"
#include "broker/control/replication/raft_peers.h"

namespace gantry::broker {

// Why this member is not a working voter of its broker set, or nullopt if it is.
std::optional<NotReady> replication_obstacle(const BrokerContext& context, const RaftPeers& peers,
                                             const Maintenance& maintenance);

// `waiting` is the status text last sent to PUT /v1/members/waiting. It says why an automated
// membership change is delayed, and may be empty.
std::string members_json(const BrokerContext& context, const RaftPeers& peers,
                         const std::string& waiting);
std::string raft_json(const BrokerContext& context, const RaftPeers& peers);
std::string maintenance_json(const BrokerContext& context, const Maintenance& maintenance);
// Reports the risks of stopping this member now.
std::string pre_restart_json(const BrokerContext& context);
// Reports whether this member has caught up since it started.
std::string post_restart_json(const BrokerContext& context, const RaftPeers& peers,
                              const Maintenance& maintenance);

}  // namespace gantry::broker
