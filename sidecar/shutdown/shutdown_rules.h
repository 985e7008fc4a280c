// SPDX-License-Identifier: Apache-2.0
// Whether the broker of a pod that is being deleted may go now.
//
//   the pod comes back      it hands over and stops when the others can do without it for a while
//   there are to be fewer   it leaves the membership first, when all who stay are well
//   the whole set ends      it stops at once: it is being deleted, or paused with no replicas
//   nobody knows which      as if it came back, but it waits for a few minutes at most
//
// A broker that does not answer holds nobody up. One thread at a time.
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

// What the hook is about to do.
enum class Leaving : std::uint8_t {
  kDrains,  // the broker hands over what it leads
  kStops,   // it has done so, and its process is to end
};

struct ShutdownDecision {
  bool go = true;
  bool drain = true;  // false: there is nobody to hand over to
  std::string why{};  // for people
};

// The broker in this pod. See membership_client::SetClient, which has the same calls.
class OwnBroker {
 public:
  virtual ~OwnBroker() = default;
  virtual Result<SetState> state() = 0;
  virtual Result<SetState> own_state() = 0;
  // As state(), asked of another member, or of whoever has its pod now if it is not connected.
  virtual Result<SetState> state_at(const SetMember& member) = 0;
  virtual Result<void> remove(const std::string& uuid) = 0;
  virtual Result<void> may_stop(const std::string& uuid) = 0;
  virtual Result<void> waits(const std::string& uuid) = 0;
};

class ShutdownRules {
 public:
  ShutdownRules(kube::PodOrdinal pod, OwnBroker& broker, const Clock& clock)
      : pod_(std::move(pod)), broker_(broker), clock_(clock) {}

  // `left`: until the pod is ended whatever anybody says.
  ShutdownDecision judge(const WantedSet::Look& look, Leaving leaving, std::chrono::seconds left);
  // For a pod that comes back.
  ShutdownDecision judge_restart(Leaving leaving, std::chrono::seconds left);
  // For a pod whose StatefulSet cannot be asked. If the whole set ends, the others will never be
  // able to spare this member, so the wait is limited.
  ShutdownDecision judge_in_doubt(Leaving leaving, std::chrono::seconds left);

 private:
  Result<SetState> leaders_state(const SetState& own, int replicas);
  ShutdownDecision judge_stop(const SetState& own, bool hurry);
  ShutdownDecision judge_leaving(const SetState& own, int replicas, Leaving leaving, bool hurry);

  const kube::PodOrdinal pod_;
  OwnBroker& broker_;
  const Clock& clock_;
  std::int64_t no_leader_us_ = 0;  // since when there has been none; steady, 0: there was one
  std::int64_t in_doubt_us_ = 0;   // since when; steady, 0: never
  bool spared_ = false;            // the others have said that they can do without this one
};

}  // namespace gantry::sidecar
