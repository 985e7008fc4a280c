// SPDX-License-Identifier: Apache-2.0
// Passwords never stand on the command line, where other users of the machine could read them.
#pragma once

#include <expected>
#include <string>

#include "cli/common/context.h"

namespace gantry::cli {

// The first line of `file` ("-": of stdin); without a file, a random one.
std::expected<std::string, Failure> new_password(Context& context, const std::string& file);

}  // namespace gantry::cli
