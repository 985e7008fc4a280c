// SPDX-License-Identifier: Apache-2.0
// Checks that a process can create the threads that it needs.
#pragma once

#include "base/result.h"

namespace gantry::process {

// Creates `count` threads at once and lets them end. Call it before starting anything, or a part of
// the server could be missing later. The error names the limit that is too low.
Result<void> check_threads(int count);

}  // namespace gantry::process
