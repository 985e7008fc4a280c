// SPDX-License-Identifier: Apache-2.0
// The leader's checks before it changes the voters. A quorum must remain that is reachable and not
// about to stop, or nothing could commit. Log shard only.
#pragma once

#include "base/result.h"
#include "broker/control/replication/stop_permits.h"
#include "raft/core.h"

namespace gantry::broker {

// A learner that lags does not become a voter either, because it would hold up commits.
// kUnavailable: ask again later.
Result<void> check_promotion(const raft::Core& leader, const StopPermits& permits,
                             const raft::Member& learner);

// Fails with kConflict. The request comes from another party, so a rejection does not keep the
// member running.
Result<void> check_demotion(const raft::Core& leader, const StopPermits& permits,
                            const raft::Member& member);

// Fails with kConflict, and then marks the member as waiting (StopPermits::note_waiting).
Result<void> check_removal(const raft::Core& leader, StopPermits& permits,
                           const raft::Member& member);

}  // namespace gantry::broker
