// SPDX-License-Identifier: Apache-2.0
// gantry up --demo: a small shop sends orders, and six services consume them.
#pragma once

#include <string>

#include "cli/common/context.h"

namespace gantry::cli {

// Runs until the user stops it. Failures are reported, and the shop continues.
Outcome run_demo_shop(Context& context, const std::string& broker);

}  // namespace gantry::cli
