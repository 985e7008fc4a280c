// SPDX-License-Identifier: Apache-2.0
// Keeps passwords off the command line, where other users of the machine could read them.
#pragma once

#include <expected>
#include <string>

#include "cli/common/context.h"

namespace gantry::cli {

// Returns the first line of `file` ("-" for stdin), or a random password if there is no file.
std::expected<std::string, Failure> new_password(Context& context, const std::string& file);

}  // namespace gantry::cli
