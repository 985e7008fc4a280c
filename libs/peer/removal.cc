// SPDX-License-Identifier: Apache-2.0
#include "peer/removal.h"

#include <algorithm>

namespace gantry::peer {

std::optional<raft::Membership> membership_after_removal(const Hello& own,
                                                         std::span<const Hello> others) {
  if (!own.formed || own.given_up) return std::nullopt;
  const auto found = std::ranges::find_if(others, [&](const Hello& witness) {
    const raft::Membership& group = witness.membership;
    const auto is_known = [&](const raft::Member& member) {
      return own.membership.find(member.id) != nullptr;
    };
    const auto agrees = [&](const raft::Member& member) {
      return member.voter && std::ranges::any_of(others, [&](const Hello& hello) {
               return hello.member_uuid == member.id && hello.membership == group;
             });
    };
    const auto voices = static_cast<std::size_t>(std::ranges::count_if(group.members, agrees));
    return group.find(own.member_uuid) == nullptr && std::ranges::any_of(group.members, is_known) &&
           voices >= group.quorum();
  });
  if (found == others.end()) return std::nullopt;
  return found->membership;
}

}  // namespace gantry::peer
