// SPDX-License-Identifier: Apache-2.0
// Whether the hellos of others show that a store is that of a removed member. Pure values.
#pragma once

#include <optional>
#include <span>

#include "raft_transport/hello.h"

namespace gantry::raft_transport {

// A membership without `own`, if most of its voters say that it is their newest one. The next
// change would have needed one of them, so `own` has not joined since. The two memberships must
// have a member in common, or most of the earlier voters must have been replaced at their
// addresses: a set that has begun again from empty stores must not push aside one that could still
// elect a leader.
// `others` come from trusted peers, and were said after the speaker of `own` had started.
std::optional<raft::Membership> membership_after_removal(const Hello& own,
                                                         std::span<const Hello> others);

}  // namespace gantry::raft_transport
