// SPDX-License-Identifier: Apache-2.0
// Runs a program and collects its output. Blocking and thread-safe.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/result.h"

namespace gantry::process {

struct Invocation {
  std::vector<std::string> arguments{};    // the first is the program's path, or a name on the PATH
  std::vector<std::string> environment{};  // KEY=VALUE; nothing is inherited
  // Polled ten times a second. If it returns true, the program is killed.
  std::function<bool()> cancelled{};
};

// Returns the program's standard output. Fails with kInvalidArgument and its standard error if it
// fails, kBusy if it is cancelled, or kUnavailable if it cannot start or is killed externally.
Result<std::string> run_program(const Invocation& invocation);

}  // namespace gantry::process
