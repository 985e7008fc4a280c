// SPDX-License-Identifier: Apache-2.0
// Core: who is listened to, and what is believed of numbers. Everybody who reaches the port can
// send a well-formed message.
#include <algorithm>

#include "raft/core.h"

namespace gantry::raft {
namespace {

// A member that was away meets a term that is later by as many elections as it has missed: an
// election every second for half a year. One message can raise the term by no more than that, so
// that nobody uses up the terms there are, and a member that was misled is still heard by the
// others, who take over its term.
constexpr std::int64_t kTermsMissedMax = 1LL << 24;

}  // namespace

// A leader that a membership on the way here does not name yet, or no longer, is followed to the
// end of its term.
bool Core::knows(const MemberId& id) const {
  if (id == leader_ || introduced_.contains(id)) return true;
  return std::ranges::any_of(memberships_.all(), [&](const MembershipLog::Entry& entry) {
    return entry.membership.find(id) != nullptr;
  });
}

void Core::set_introductions(const std::vector<Introduction>& introductions) {
  introduced_.clear();
  // Whoever was introduced may introduce others: as often as somebody new has come by it.
  for (std::size_t before = introduced_.size() + 1; before != introduced_.size();) {
    before = introduced_.size();
    for (const Introduction& one : introductions) {
      if (one.group.find(options_.self) == nullptr) continue;
      if (!one.trusted && !knows(one.from)) continue;
      // Its group does not name it while its own removal is not committed.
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
