// SPDX-License-Identifier: Apache-2.0
// Removes the release of a deleted GantryCluster. Blocking.
#pragma once

#include <stop_token>
#include <string_view>

#include "operator/clusters/cluster_reconciler.h"
#include "operator/clusters/installer.h"

namespace gantry::ops {

// Whether the chart's hooks create a Secret of that name for the release with that prefix.
bool is_generated_secret(std::string_view name, std::string_view prefix);

// Keeps volumes and Secrets, unless `deletes_data` or the binding says otherwise. Safe to repeat
// after an interruption, because it removes the binding last.
Result<void> uninstall_cluster(const ClusterDependencies& dependencies, InstallerBinding binding,
                               bool deletes_data, const std::stop_token& stop);

}  // namespace gantry::ops
