// SPDX-License-Identifier: Apache-2.0
// The broker set that this member belongs to, as far as it is known without reading the log.
#pragma once

#include "base/result.h"
#include "raft/membership.h"
#include "storage/parts.h"

namespace gantry::storage {

// Returns the membership from the state snapshot, from a recovery that the snapshot does not
// include yet, or from the group's formation. For `from_apache`, see Recovered.
raft::MembershipLog::Entry known_group(const Parts& parts, bool from_apache);

// Whether this member is the only voter of its set.
bool alone(const Parts& parts, bool from_apache);

// Records that this is a broker set of one, so that later starts ignore raftInitialMembers: no
// other member shares its log. `now` is the membership after recovery.
Result<void> remember_being_alone(const Parts& parts, const raft::Membership& now);

}  // namespace gantry::storage
