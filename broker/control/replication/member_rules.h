// SPDX-License-Identifier: Apache-2.0
// What a leader requires before it changes who votes: the voters must keep a majority that is there
// and is not about to stop, or nothing could be decided any more. Log shard only.
#pragma once

#include "base/result.h"
#include "broker/control/replication/stop_permits.h"
#include "raft/core.h"

namespace gantry::broker {

// A learner that lags does not become a voter either, because it would hold up commits.
// kUnavailable: ask again later.
Result<void> check_promotion(const raft::Core& leader, const StopPermits& permits,
                             const raft::Member& learner);

// kConflict: not now. Somebody else asks for this, so a refusal does not keep the member running.
Result<void> check_demotion(const raft::Core& leader, const StopPermits& permits,
                            const raft::Member& member);

// kConflict: not now. The member then counts as one that waits for its turn.
Result<void> check_removal(const raft::Core& leader, StopPermits& permits,
                           const raft::Member& member);

}  // namespace gantry::broker
