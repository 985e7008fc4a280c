// SPDX-License-Identifier: Apache-2.0
#include "storage/known_group.h"

#include "replog/hard_state.h"

namespace gantry::storage {
namespace {

// The membership that applies while the log holds no membership record.
raft::Membership initial_group(const Parts& parts, bool from_apache) {
  const replog::HardState& hard = parts.log->hard_state().state();
  if (!hard.formed.members.empty()) return hard.formed;
  // The set is not formed yet, or this member is joining it; see remember_being_alone().
  if (!parts.config.raft_initial_members.empty() && !from_apache) return {};
  raft::Membership alone;
  alone.put({hard.member_uuid, "", 1, true});
  return alone;
}

}  // namespace

raft::MembershipLog::Entry known_group(const Parts& parts, bool from_apache) {
  if (parts.log->hard_state().state().standby) return {};
  raft::MembershipLog::Entry known = parts.state.membership();
  const raft::Membership& recovered = parts.log->hard_state().state().recovered;
  if (!recovered.members.empty()) {
    const raft::Kinship kin = raft::kinship(recovered, known.membership);
    const bool knows_it = kin == raft::Kinship::kSame || kin == raft::Kinship::kNewer;
    if (known.membership.members.empty() || !knows_it) return {{}, {}, recovered};
  }
  if (known.membership.members.empty()) known.membership = initial_group(parts, from_apache);
  return known;
}

bool alone(const Parts& parts, bool from_apache) {
  const raft::Membership group = known_group(parts, from_apache).membership;
  return group.voter_count() == 1 && group.is_voter(parts.log->member_uuid());
}

Result<void> remember_being_alone(const Parts& parts, const raft::Membership& now) {
  replog::HardState hard = parts.log->hard_state().state();
  if (hard.standby || !hard.formed.members.empty() ||
      !parts.state.membership().membership.members.empty()) {
    return {};
  }
  if (now.members.size() != 1 || !now.is_voter(hard.member_uuid)) return {};
  hard.formed = now;
  return parts.log->hard_state().save(hard);
}

}  // namespace gantry::storage
