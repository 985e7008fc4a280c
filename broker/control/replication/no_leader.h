// SPDX-License-Identifier: Apache-2.0
// Why a broker set has no leader, as far as one of its members can tell. Log shard only.
#pragma once

#include <string>

#include "broker/control/replication/raft_peers.h"

namespace gantry::broker {

// Tells an operator which voters are missing, whether a quorum remains, and what to do.
std::string why_no_leader(const raft::Core& core, const RaftPeers& peers);

}  // namespace gantry::broker
