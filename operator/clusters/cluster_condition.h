// SPDX-License-Identifier: Apache-2.0
// The conditions that the cluster operator gives a GantryCluster. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "operator/clusters/release_plan.h"
#include "operator/clusters/secret_plan.h"

namespace gantry::ops {

inline constexpr const char* kReconciled = "Reconciled";
inline constexpr const char *kRefused = "Refused", *kHookBlocked = "HookBlocked",
                            *kDrifted = "RevertingDrift";

Condition in_progress(std::string reason, std::string message);
Condition failure_of(const Error& error);
bool is_failure(const Condition& condition);
// Returns the progress of a release that already has the planned values.
Condition progress_of(const Release& release, const Rollout& rollout, const ReleasePlan& plan);

// Problems that keep a cluster from working even though its objects match the release.
struct Obstacles {
  SecretPlan secrets{};
  std::vector<std::string> load_balancers{};  // Services without an address
  std::int64_t waited_us = 0;                 // how long they have lacked one
};
Condition with_obstacles(const Condition& progress, const Obstacles& obstacles);

// Returns `reconciled`, followed by Stalled and Reconciling for kstatus. `stuck` says why a pod has
// not started for a while.
std::array<Condition, 3> with_kstatus(const Condition& reconciled, const std::string& stuck);

}  // namespace gantry::ops
