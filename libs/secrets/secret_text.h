// SPDX-License-Identifier: Apache-2.0
// Reads passwords and tokens from files, or generates random ones. Any thread.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"

namespace gantry::secrets {

// Returns the non-blank lines of a file, at least one. A program presents the first line and
// accepts all of them, so a new secret can be introduced step by step.
Result<std::vector<std::string>> read_lines(const std::string& path);

// 32 letters and digits, about 186 bits.
std::string random_secret();

// Call this when loading a secret into memory. From then on the process leaves no core file, unless
// the environment has GANTRY_CORE_FILES=1.
void forbid_core_files();

}  // namespace gantry::secrets
