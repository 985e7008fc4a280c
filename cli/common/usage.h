// SPDX-License-Identifier: Apache-2.0
// Helps with a command line that the parser has rejected.
#pragma once

#include <iosfwd>
#include <optional>
#include <string>
#include <vector>

#include "cli/common/command_line.h"
#include "cli/common/failure.h"

namespace gantry::cli {

// Explains a missing or unknown command or option, after `tool` has failed to parse. Empty if the
// mistake is of another kind, for which the parser's own message serves.
std::optional<Failure> diagnose_usage(Command tool);

// Prints the help of the command that `words` name, or of the tool if there are none.
Outcome print_help(Command tool, const std::vector<std::string>& words, std::ostream& out);

}  // namespace gantry::cli
