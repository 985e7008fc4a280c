// SPDX-License-Identifier: Apache-2.0
// `gantry group describe`.
#pragma once

#include <string>

#include "cli/common/context.h"

namespace gantry::cli {

Outcome describe_group(Context& context, const std::string& name);

}  // namespace gantry::cli
