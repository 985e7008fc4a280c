// SPDX-License-Identifier: Apache-2.0
// Asks for confirmation before a destructive action.
#pragma once

#include <string_view>

#include "cli/common/context.h"

namespace gantry::cli {

// Succeeds if the command may continue. Prompts on a terminal; elsewhere it requires `yes`.
Outcome confirm(Context& context, bool yes, std::string_view question);

}  // namespace gantry::cli
