// SPDX-License-Identifier: Apache-2.0
// Decides whether the broker of a terminating pod is allowed to stop now.
//
// - On a restart, it stops once the broker set has a quorum without it.
// - On a scale-down, it waits until the remaining members are healthy, then leaves the set.
// - If the whole set is being deleted or scaled to zero, it waits for no other member.
// - A member of a standby stops at once, because no quorum depends on it.
// - If the cause is unknown, it waits as on a restart, but a few minutes at most.
//
// An unreachable broker is always allowed to stop. Not thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "base/clock.h"
#include "membership_client/set_state.h"
#include "sidecar/membership/wanted_set.h"

namespace gantry::sidecar {

using membership_client::SetMember;
using membership_client::SetState;

// What the preStop hook wants the broker to do next.
enum class Leaving : std::uint8_t {
  kDrains,  // transfer leadership
  kStops,   // end the process, after draining
};

struct ShutdownDecision {
  bool go = true;
  bool drain = true;  // false if no member remains to take over leadership
  // Without a drain: true if other broker sets may go on serving the clients of shared Services.
  bool linger = false;
  std::string why{};  // human-readable
};

// The calls that the sidecar makes to the broker in its pod. They are documented in
// membership_client::SetClient.
class OwnBroker {
 public:
  virtual ~OwnBroker() = default;
  virtual Result<SetState> state() = 0;
  virtual Result<SetState> own_state() = 0;
  // Asks `member` for the leader's view of the broker set. If `member` is not connected, asks
  // whichever broker now runs in its pod.
  virtual Result<SetState> state_at(const SetMember& member) = 0;
  virtual Result<void> remove(const std::string& uuid) = 0;
  virtual Result<void> may_stop(const std::string& uuid) = 0;
  virtual Result<void> waits(const std::string& uuid) = 0;
};

class ShutdownRules {
 public:
  ShutdownRules(kube::PodOrdinal pod, OwnBroker& broker, const Clock& clock)
      : pod_(std::move(pod)), broker_(broker), clock_(clock) {}

  // `left` is the time until Kubernetes kills the pod.
  ShutdownDecision judge(const WantedSet::Look& look, Leaving leaving, std::chrono::seconds left);
  ShutdownDecision judge_restart(Leaving leaving, std::chrono::seconds left);
  // Used if it is unknown why the pod terminates. Like judge_restart(), but with a time limit: if
  // the whole broker set is terminating, the leader's permission to stop never comes.
  ShutdownDecision judge_in_doubt(Leaving leaving, std::chrono::seconds left);

 private:
  Result<SetState> leaders_state(const SetState& own, int replicas);
  ShutdownDecision judge_stop(const SetState& own, bool hurry);
  ShutdownDecision judge_leaving(const SetState& own, int replicas, Leaving leaving, bool hurry);

  const kube::PodOrdinal pod_;
  OwnBroker& broker_;
  const Clock& clock_;
  std::int64_t no_leader_us_ = 0;  // steady time since which there is no leader, or 0
  // Steady time of the first call to judge_in_doubt(), or 0 before that call.
  std::int64_t in_doubt_us_ = 0;
  bool spared_ = false;  // the leader has permitted this member to stop
};

}  // namespace gantry::sidecar
