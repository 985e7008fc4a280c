// SPDX-License-Identifier: Apache-2.0
// Computes the next Helm values from a GantryCluster's spec and the installed release. Pure, so the
// operator finds the same next step after a crash.
#pragma once

#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "base/result.h"
#include "operator/clusters/live_objects.h"
#include "operator/clusters/release.h"
#include "operator/clusters/security_step.h"
#include "operator/clusters/upgrade_plan.h"
#include "operator/common/custom_resource.h"

namespace gantry::ops {

struct PlanInput {
  const CustomResource& resource;
  const Release* installed = nullptr;  // the last revision that succeeded
  // Applied when a cluster is first managed. It keeps them even if the operator's defaults change.
  nlohmann::json defaults = nlohmann::json::object();
  std::string chart_version{};            // of the operator's chart
  std::optional<SecurityStep> settled{};  // the step of the last finished rollout
  bool allows_lost_volumes = false;
  std::optional<std::int64_t> settled_replicas{};  // as of the last finished rollout
  Rollout rollout{};
  // If not 0, `installed` was uninstalled and has left the volumes of this many broker sets.
  std::int64_t retained_sets = 0;
  UpgradeObservation upgrade{};
};

struct ReleasePlan {
  nlohmann::json values = nlohmann::json::object();
  bool changes = true;  // false if the installed release already has these values
  // A cluster keeps its chart until its version changes, because the chart must fit the images.
  bool keeps_chart = false;
  std::string security{};   // describes this security step, if further ones follow
  std::string postponed{};  // the field that changes after this rollout
  UpgradePlan upgrade{};
};

std::string release_name_of(const CustomResource& resource);

// An error rejects the spec, and names the field and the remedy.
Result<ReleasePlan> plan_release(const PlanInput& input);

}  // namespace gantry::ops
