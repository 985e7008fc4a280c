// SPDX-License-Identifier: Apache-2.0
// Detects from the peers' hellos that a store belongs to a removed member. Pure values.
#pragma once

#include <optional>
#include <span>

#include "raft_transport/hello.h"

namespace gantry::raft_transport {

// Returns a membership without `own`, if most of its voters report it as their newest. The next
// change would have needed one of them, so `own` has not joined since. The two memberships must
// share a member, or most of the earlier voters must have been replaced at their addresses: a set
// that has restarted from empty stores must not displace one that could still elect a leader.
// `others` must come from trusted peers, and have been sent after the sender of `own` started.
std::optional<raft::Membership> membership_after_removal(const Hello& own,
                                                         std::span<const Hello> others);

}  // namespace gantry::raft_transport
