// SPDX-License-Identifier: Apache-2.0
// Chooses the recovery point for gantry restore --tier. Blocks.
#pragma once

#include "backup/recovery_points.h"
#include "cli/common/context.h"

namespace gantry::cli {

struct ChosenPoint {
  std::string lineage;
  backup::RecoveryPoint point;
  std::vector<std::string> owners;  // former owners first, the current one last
};

// Returns the newest point made by `until_ms`. It belongs to `lineage` if that is given, or else to
// the prefix's owner or its predecessors. Warns about newer points of other lineages.
Result<ChosenPoint> find_recovery_point(Context& context, backup::Archive& of_set,
                                        const std::string& set, const std::string& lineage,
                                        std::int64_t until_ms);

}  // namespace gantry::cli
