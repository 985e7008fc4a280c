// SPDX-License-Identifier: Apache-2.0
#include "broker/control/replication/member_rules.h"

#include <fmt/core.h>

#include <algorithm>

namespace gantry::broker {

Result<void> check_promotion(const raft::Core& leader, const StopPermits& permits,
                             const raft::Member& learner) {
  const auto progress = leader.progress().find(learner.id);
  const bool heard = progress != leader.progress().end() &&
                     progress->second.state() == raft::Progress::State::kReplicate &&
                     leader.answers(progress->second);
  if (!heard) {
    return make_error(ErrorCode::kUnavailable,
                      fmt::format("learner {} is not replicating the log yet", learner.id));
  }
  const std::int64_t lag = leader.end() - progress->second.written();
  if (lag > kKeepsUpLagMax || progress->second.recovering) {
    return make_error(
        ErrorCode::kUnavailable,
        fmt::format("learner {} lags by {} bytes, at most {} are allowed; retry later", learner.id,
                    lag, kKeepsUpLagMax));
  }
  if (!permits.stays(leader, learner)) {
    return make_error(ErrorCode::kUnavailable,
                      fmt::format("learner {} is about to stop", learner.id));
  }
  const raft::Membership& membership = leader.membership();
  // `self` is null while the leader itself is being removed.
  const raft::Member* const self = membership.find(leader.self());
  if (membership.voter_count() == 1 && self != nullptr && !permits.stays(leader, *self)) {
    return make_error(ErrorCode::kUnavailable,
                      "the only voter is about to stop, and two voters would then have no quorum");
  }
  return {};
}

Result<void> check_demotion(const raft::Core& leader, const StopPermits& permits,
                            const raft::Member& member) {
  if (!member.voter) return {};
  raft::Membership next = leader.membership();
  next.remove(member.id);
  const auto reachable =
      static_cast<std::size_t>(std::ranges::count_if(next.members, [&](const raft::Member& other) {
        return other.voter && permits.stays(leader, other);
      }));
  if (reachable >= next.quorum()) return {};
  if (next.voter_count() == 0) {
    return make_error(ErrorCode::kConflict,
                      "the last voter of a broker set cannot be removed or demoted");
  }
  return make_error(
      ErrorCode::kConflict,
      fmt::format("of the {} remaining voters only {} are reachable, and a quorum needs {}; a "
                  "voter that is far behind or in maintenance does not count",
                  next.voter_count(), reachable, next.quorum()));
}

Result<void> check_removal(const raft::Core& leader, StopPermits& permits,
                           const raft::Member& member) {
  auto allowed = check_demotion(leader, permits, member);
  if (!allowed) permits.note_waiting(member.id);
  return allowed;
}

}  // namespace gantry::broker
