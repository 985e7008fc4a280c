// SPDX-License-Identifier: Apache-2.0
#include "broker/control/replication/no_leader.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <vector>

namespace gantry::broker {
namespace {

struct Voters {
  std::size_t reachable = 0;
  // The reachable voters that are not recovering, and so are known to have lost no data.
  std::size_t sound = 0;
  std::vector<std::string> missing;
};

Voters look(const raft::Core& core, const RaftPeers& peers) {
  Voters voters;
  for (const raft::Member& member : core.membership().members) {
    if (!member.voter) continue;
    const bool self = member.id == core.self();
    if (!self && !peers.hello_of(member.id)) {
      voters.missing.push_back(
          fmt::format("member {} ({} at {})", member.number, member.id, member.address));
      continue;
    }
    const auto heard = core.heard().find(member.id);
    const bool recovering =
        self ? core.recovering() : heard != core.heard().end() && heard->second.recovering;
    ++voters.reachable;
    voters.sound += recovering ? 0 : 1;
  }
  return voters;
}

}  // namespace

std::string why_no_leader(const raft::Core& core, const RaftPeers& peers) {
  const raft::Membership& membership = core.membership();
  const Voters voters = look(core, peers);
  std::string text = "the broker set has no leader at the moment";
  if (voters.missing.empty())
    return text + ": all of its voters are reachable and are electing one";
  const std::string missing = fmt::format("{}", fmt::join(voters.missing, ", "));
  if (voters.sound >= membership.quorum()) {
    return text +
           fmt::format(": {} of its {} voters are reachable and are electing one; missing: {}",
                       voters.reachable, membership.voter_count(), missing);
  }
  if (voters.reachable < membership.quorum()) {
    text += fmt::format(": {} of its {} voters are reachable, and a quorum needs {}",
                        voters.reachable, membership.voter_count(), membership.quorum());
  } else {
    text += fmt::format(
        ": of the {} reachable voters only {} cannot have lost acknowledged data (power loss, "
        "corruption), so all {} must be reachable",
        voters.reachable, voters.sound, membership.voter_count());
  }
  return text + fmt::format(
                    "; missing: {}. Start the missing members; if they are permanently lost, see "
                    "gantry cluster recover",
                    missing);
}

}  // namespace gantry::broker
