// SPDX-License-Identifier: Apache-2.0
// The whole tool except main(): parses the command line, runs the command and reports a failure.
#pragma once

#include <string>
#include <vector>

#include "cli/common/environment.h"

namespace gantry::cli {

class Context;

// `arguments` excludes the program's name. Returns the exit code.
int run(const std::vector<std::string>& arguments, Environment& environment);
// Like run(), but with the cluster and the user of the running command `parent`. It reads no
// profile, and reports errors as text. Any thread.
int run_within(const Context& parent, const std::vector<std::string>& arguments,
               Environment& environment);

}  // namespace gantry::cli
