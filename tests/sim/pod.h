// SPDX-License-Identifier: Apache-2.0
// One place of a simulated StatefulSet: its pod, with the broker on its node, the preStop hook and
// the sidecar. The sidecar decides with the code of the real one (sidecar/membership/set_plan,
// sidecar/shutdown/shutdown_rules). It is killed at any step of a change, and then knows nothing.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/membership/set_plan.h"
#include "sidecar/shutdown/shutdown_rules.h"
#include "tests/sim/set_api.h"

namespace gantry::simtest {

class Pod;

struct Kubernetes {
  Cluster& cluster;
  std::map<std::string, int>& counts;
  SetApi api{cluster};
  kube::StatefulSet wanted{};
  std::vector<std::unique_ptr<Pod>> pods{};  // by ordinal
};

class Pod final : private sidecar::OwnBroker {
 public:
  Pod(Kubernetes& kubernetes, Node& node);

  bool exists() const { return phase_ != Phase::kNone; }
  bool deleting() const { return phase_ > Phase::kRuns; }
  sidecar::PodView view() const;
  Node& node() { return node_; }

  // With the volume of the one before, if that is still there. `at_once`: its broker runs already.
  void create(bool at_once = false);
  // Its hook decides when it ends.
  void begin_deletion();
  // No hook is asked.
  void end();

 private:
  enum class Phase : std::uint8_t { kNone, kRuns, kWaitsToDrain, kDrains, kWaitsToStop };

  Result<membership_client::SetState> state() override;
  Result<membership_client::SetState> own_state() override;
  Result<membership_client::SetState> state_at(const membership_client::SetMember& member) override;
  Result<void> remove(const std::string& uuid) override;
  Result<void> may_stop(const std::string& uuid) override;
  Result<void> waits(const std::string& uuid) override;

  // Does nothing if this pod has ended by then.
  void later(std::int64_t ms_max, std::function<void()> task);
  void keep_set();
  void carry_out(const sidecar::SetStep& step, const std::string& pod_uid);
  bool sidecar_is_killed();
  void run_hook();
  bool may_go(sidecar::Leaving leaving);
  bool has_drained();

  Kubernetes& kubernetes_;
  Node& node_;
  Phase phase_ = Phase::kNone;
  int number_ = 0;  // of the pods at this place
  std::string revision_;
  std::int64_t since_us_ = 0;                      // the phase
  std::optional<sidecar::ShutdownRules> sidecar_;  // nothing: it does not run
};

}  // namespace gantry::simtest
