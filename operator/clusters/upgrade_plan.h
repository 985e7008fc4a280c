// SPDX-License-Identifier: Apache-2.0
// The next step of a change of version: waves of broker sets, then finalization or a rollback
// (docs/internals/adr/0058-an-upgrade-can-be-undone.md). Pure.
//
// The chart's value `managedUpgrade` holds the decisions, so they take effect together with the
// manifests. The resource's `status.upgrade` holds only times; losing it repeats a wait.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>

#include "base/result.h"
#include "operator/clusters/live_objects.h"
#include "operator/clusters/release.h"
#include "operator/common/custom_resource.h"

namespace gantry::ops {

struct UpgradeObservation {
  nlohmann::json status{};       // status.upgrade, as of the previous pass
  nlohmann::json broker_sets{};  // status.brokerSets, from the release's own operator
  std::int64_t now_ms = 0;
};

struct UpgradeInput {
  const nlohmann::json& spec;
  const nlohmann::json& values;  // the next values, without managedUpgrade
  const Release& installed;
  const Rollout* rollout = nullptr;  // null if the release is uninstalled
  bool has_run = true;               // if false, a new version only corrects the first spec
  UpgradeObservation seen{};
};

struct UpgradePlan {
  enum class Phase : std::uint8_t {
    kNone,
    kRolling,     // pods are being replaced
    kHalted,      // an upgraded workload is unhealthy
    kObserving,   // the next wave waits for its time
    kReversible,  // all sets run the new version, at the old feature level
  };
  Phase phase = Phase::kNone;
  nlohmann::json value{};   // the value of managedUpgrade, or null
  nlohmann::json status{};  // the value of status.upgrade, or null
  std::string message{};
  bool holds_sets = false;
};

// Fails if the spec requests a rollback that the data's feature level does not allow.
Result<UpgradePlan> plan_upgrade(const UpgradeInput& input);

// Adds what the upgrade waits for to the condition Reconciled.
Condition with_upgrade(Condition reconciled, const UpgradePlan& plan);

}  // namespace gantry::ops
