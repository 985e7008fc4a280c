// SPDX-License-Identifier: Apache-2.0
#include "raft_transport/removal.h"

#include <algorithm>

namespace gantry::raft_transport {
namespace {

bool follows(const raft::Membership& later, const raft::Membership& earlier) {
  std::size_t replaced = 0;
  for (const raft::Member& member : earlier.members) {
    if (later.find(member.id) != nullptr) return true;
    if (member.voter &&
        std::ranges::count(later.members, member.address, &raft::Member::address) > 0)
      ++replaced;
  }
  return replaced >= earlier.quorum();
}

}  // namespace

std::optional<raft::Membership> membership_after_removal(const Hello& own,
                                                         std::span<const Hello> others) {
  if (!own.formed || own.given_up) return std::nullopt;
  const auto found = std::ranges::find_if(others, [&](const Hello& witness) {
    const raft::Membership& group = witness.membership;
    const auto agrees = [&](const raft::Member& member) {
      return member.voter && std::ranges::any_of(others, [&](const Hello& hello) {
               return hello.member_uuid == member.id && hello.membership == group;
             });
    };
    const auto voices = static_cast<std::size_t>(std::ranges::count_if(group.members, agrees));
    return group.find(own.member_uuid) == nullptr && follows(group, own.membership) &&
           voices >= group.quorum();
  });
  if (found == others.end()) return std::nullopt;
  return found->membership;
}

}  // namespace gantry::raft_transport
