// SPDX-License-Identifier: Apache-2.0
// The doctor's rules for a consumer group. A pure function.
#pragma once

#include "cli/doctor/doctor_rules.h"

namespace gantry::cli {

void check_group(const GroupFacts& group, std::int64_t patience_ms, std::vector<Finding>& out);

}  // namespace gantry::cli
