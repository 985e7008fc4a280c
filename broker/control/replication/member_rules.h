// SPDX-License-Identifier: Apache-2.0
// The leader's checks before it changes the voters. A quorum must remain that is reachable and not
// about to stop, or nothing could commit. Log shard only.
#pragma once

#include "base/result.h"
#include "broker/control/replication/stop_permits.h"
#include "raft/core.h"

namespace gantry::broker {

// Fails with kUnavailable, which means "retry later", if the learner or the sole voter is about to
// stop, or if the learner lags and would hold up commits.
Result<void> check_promotion(const raft::Core& leader, const StopPermits& permits,
                             const raft::Member& learner);

// Fails with kConflict if the remaining voters would have no quorum. Unlike check_removal(), a
// rejection does not record that the member keeps running: the member did not request its demotion,
// so it might stop anyway.
Result<void> check_demotion(const raft::Core& leader, const StopPermits& permits,
                            const raft::Member& member);

// Fails with kConflict if the remaining voters would have no quorum. In that case it records in
// `permits` that the member keeps running while it waits to be removed.
Result<void> check_removal(const raft::Core& leader, StopPermits& permits,
                           const raft::Member& member);

}  // namespace gantry::broker
