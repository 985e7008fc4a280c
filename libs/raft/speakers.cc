// SPDX-License-Identifier: Apache-2.0
// The part of Core that validates a message's sender and numbers. Anyone who can reach the port can
// send a well-formed message.
#include <algorithm>

#include "raft/core.h"

namespace gantry::raft {
namespace {

// Limits how far one message can raise the term. It allows for a member that has missed an election
// every second for half a year. The limit keeps a bad peer from exhausting the term numbers. It
// also lets the others accept messages from a misled member, and adopt its term.
constexpr std::int64_t kTermsMissedMax = 1LL << 24;

}  // namespace

// The current leader stays known until its term ends, even if a replicated membership omits it
// because it joined later or was removed.
bool Core::knows(const MemberId& id) const {
  if (id == leader_ || introduced_.contains(id)) return true;
  return std::ranges::any_of(memberships_.all(), [&](const MembershipLog::Entry& entry) {
    return entry.membership.find(id) != nullptr;
  });
}

void Core::set_introductions(const std::vector<Introduction>& introductions) {
  introduced_.clear();
  // An introduced member may introduce others, so repeat until no member is added.
  for (std::size_t before = introduced_.size() + 1; before != introduced_.size();) {
    before = introduced_.size();
    for (const Introduction& one : introductions) {
      if (one.group.find(options_.self) == nullptr) continue;
      if (!one.trusted && !knows(one.from)) continue;
      // The sender's membership omits it while its own removal is uncommitted.
      introduced_.insert(one.from);
      for (const Member& member : one.group.members) introduced_.insert(member.id);
    }
  }
}

Result<void> Core::check(const Message& message) const {
  if (!knows(message.from)) {
    return make_error(ErrorCode::kConflict,
                      "it does not belong to the group, as far as this member knows");
  }
  if (message.term - hard_.term > kTermsMissedMax) {
    return make_error(ErrorCode::kInvalidArgument,
                      "it speaks of term " + std::to_string(message.term.v) +
                          ", which cannot follow term " + std::to_string(hard_.term.v) +
                          " by elections that this member has missed");
  }
  const auto* answer = std::get_if<AppendAnswer>(&message.body);
  if (answer != nullptr && leading() && message.term == hard_.term &&
      std::max({answer->matched, answer->written, answer->durable}) > end_) {
    return make_error(ErrorCode::kCorrupt, "it claims to have more of the log than its leader");
  }
  return {};
}

}  // namespace gantry::raft
