// SPDX-License-Identifier: Apache-2.0
// Detects broker sets that have left the release without being drained, as happens when manifests
// are rendered without a cluster. The GantryCluster's status remembers the sets. Pure.
#pragma once

#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <vector>

#include "config/operator_config.h"
#include "operator/common/custom_resource.h"

namespace gantry::ops {

struct RemovedSets {
  // For status.undrainedSets: every set that may hold messages, with its last known consumer lag.
  nlohmann::json undrained = nlohmann::json::object();
  std::vector<std::string> names{};  // those sets that are missing from the release
  Condition condition{};             // SetRemovedUndrained
};

// `before` is the previous status, and `sets` is the current status.brokerSets.
RemovedSets find_removed_sets(const config::OperatorConfig& config, const nlohmann::json& before,
                              const nlohmann::json& sets, const std::set<std::string>& drained);

}  // namespace gantry::ops
