// SPDX-License-Identifier: Apache-2.0
#include "sidecar/shutdown/shutdown_rules.h"

#include <algorithm>
#include <utility>

#include "logging/log.h"
#include "sidecar/membership/set_plan.h"

namespace gantry::sidecar {
namespace {

constexpr Logger kLog("sidecar");
// When less than this remains of the pod's grace period, the broker stops waiting for other
// members, so that it still has time to transfer leadership and stop cleanly.
constexpr std::chrono::seconds kHurry{90};
// How long a terminating broker waits for a leader. This is enough for an election, or for DNS to
// list a restarted leader. The broker then stops anyway: a leaderless set serves no clients.
constexpr std::int64_t kNoLeaderMaxUs = 45'000'000;
// If the StatefulSet is unreadable, the whole broker set might be terminating. Permission to stop
// would then never come, so the wait is limited. This is long enough for another member to restart
// and catch up.
constexpr std::int64_t kInDoubtMaxUs = 300'000'000;
constexpr const char* kStandbyStops = "a standby needs no quorum";

}  // namespace

ShutdownDecision ShutdownRules::judge(const WantedSet::Look& look, Leaving leaving,
                                      std::chrono::seconds left) {
  const int replicas = look.set.replicas;
  switch (look.known) {
    case WantedSet::Known::kEnds:
      return {.drain = false,
              .linger = look.namespace_stays,
              .why = "its StatefulSet or namespace is being deleted"};
    case WantedSet::Known::kUnknown:
      return judge_in_doubt(leaving, left);
    case WantedSet::Known::kThere:
      if (replicas == 0)
        return {.drain = false, .linger = true, .why = "its StatefulSet is paused"};
      break;
  }
  if (pod_.ordinal < replicas) return judge_restart(leaving, left);
  const auto own = broker_.own_state();
  if (!own) return {.why = own.error().message};
  if (own->is_standby) return {.why = kStandbyStops};
  return judge_leaving(*own, replicas, leaving, left < kHurry);
}

ShutdownDecision ShutdownRules::judge_restart(Leaving leaving, std::chrono::seconds left) {
  const auto own = broker_.own_state();
  if (!own) return {.why = own.error().message};
  if (own->is_standby) return {.why = kStandbyStops};
  // Do not ask again if the leader has already permitted this member to stop (spared_).
  if (leaving == Leaving::kStops && spared_)
    return {.why = "the broker has transferred leadership"};
  return judge_stop(*own, left < kHurry);
}

ShutdownDecision ShutdownRules::judge_in_doubt(Leaving leaving, std::chrono::seconds left) {
  const std::int64_t now_us = clock_.steady_us();
  if (in_doubt_us_ == 0) in_doubt_us_ = now_us;
  ShutdownDecision answer = judge_restart(leaving, left);
  if (answer.go || now_us - in_doubt_us_ < kInDoubtMaxUs) return answer;
  return {.why = "the whole set may be terminating, so the broker stops waiting, although " +
                 answer.why};
}

ShutdownDecision ShutdownRules::judge_stop(const SetState& own, bool hurry) {
  const auto may = broker_.may_stop(own.self);
  if (may) {
    no_leader_us_ = 0;
    spared_ = true;
    return {.why = "the set keeps its quorum without this member"};
  }
  if (hurry) return {.why = "the grace period ends, although " + may.error().message};
  switch (may.error().code) {
    case ErrorCode::kConflict:
      no_leader_us_ = 0;
      return {.go = false, .why = may.error().message};
    case ErrorCode::kTimeout:
    case ErrorCode::kUnavailable: {
      const std::int64_t now_us = clock_.steady_us();
      if (no_leader_us_ == 0) no_leader_us_ = now_us;
      if (now_us - no_leader_us_ < kNoLeaderMaxUs) return {.go = false, .why = may.error().message};
      return {.why = may.error().message};
    }
    default:
      // Allow the stop: this broker is not a member, or the Gantry version has no stop permissions.
      return {.why = may.error().message};
  }
}

// Returns the leader's view of the broker set. If the local broker cannot provide it, for example
// after its removal from the set, the other members are asked.
Result<SetState> ShutdownRules::leaders_state(const SetState& own, int replicas) {
  auto set = broker_.state();
  for (const SetMember& member : own.members) {
    if (set) break;
    if (member.self || !member.connected) continue;
    if (auto told = broker_.state_at(member)) set = std::move(told);
  }
  // Also ask at the addresses of disconnected members: such a pod might now run a replacement
  // member that the local broker does not know.
  for (const SetMember& member : own.members) {
    if (set) break;
    const auto ordinal = ordinal_at(member.address, pod_.stateful_set);
    if (member.self || member.connected || !ordinal || *ordinal >= replicas) continue;
    if (auto told = broker_.state_at(member)) set = std::move(told);
  }
  return set;
}

ShutdownDecision ShutdownRules::judge_leaving(const SetState& own, int replicas, Leaving leaving,
                                              bool hurry) {
  // Forget any earlier permission to stop, because it can expire while this member waits.
  spared_ = false;
  const auto set = leaders_state(own, replicas);
  if (!set && own.members.empty()) return {.why = "this member has never joined the broker set"};
  if (!set) return {.go = hurry, .why = set.error().message};
  if (std::ranges::find(set->members, own.self, &SetMember::uuid) == set->members.end()) {
    return {.why = "this member no longer belongs to the broker set"};
  }
  const std::string obstacle = staying_obstacle(*set, pod_.stateful_set, replicas);
  if (!obstacle.empty() && !hurry) {
    // A drained member normally counts as about to stop. Tell the leader that this one keeps
    // running. The leader might need it for the quorum to replace a member that lost its disk.
    if (leaving == Leaving::kStops) ignore_result(broker_.waits(own.self), "it is said again");
    return {.go = false,
            .why = "this member leaves the broker set when all remaining members are healthy: " +
                   obstacle};
  }
  if (leaving == Leaving::kDrains) return {.why = "the StatefulSet is scaling down"};
  const auto removed = broker_.remove(own.self);
  if (removed || removed.error().code == ErrorCode::kNotFound) {
    kLog.info("this pod's member was removed from the broker set member={} replicas={}", own.self,
              replicas);
    return {.why = "this member has left the broker set"};
  }
  return {.go = false, .why = removed.error().message};
}

}  // namespace gantry::sidecar
