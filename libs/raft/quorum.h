// SPDX-License-Identifier: Apache-2.0
// Quorum calculations, as pure functions.
#pragma once

#include <map>
#include <span>
#include <string>
#include <vector>

#include "base/types.h"
#include "raft/membership.h"

namespace gantry::raft {

// Returns the largest position that at least `quorum` of `positions` have reached, or 0 if there
// are too few. Sorts `positions`.
LogPosition quorum_position(std::span<LogPosition> positions, std::size_t quorum);

struct Ballot {
  bool granted = false;
  bool recovering = false;
};

enum class VoteResult : std::uint8_t { kPending, kWon, kLost };

// The candidate wins if every voter grants, or if it is not recovering and a quorum of voters that
// are not recovering grants. `ballots` may include non-voters.
VoteResult count_votes(const Membership& membership, const std::map<MemberId, Ballot>& ballots,
                       const MemberId& candidate);

}  // namespace gantry::raft
