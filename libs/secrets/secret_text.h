// SPDX-License-Identifier: Apache-2.0
// Passwords and tokens as text: read from files, or made at random. Any thread.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"

namespace gantry::secrets {

// The lines of a file that are not blank; there is at least one. A program shows the first line and
// accepts all of them, so a new secret can be introduced step by step.
Result<std::vector<std::string>> read_lines(const std::string& path);

// 32 letters and digits, about 186 bits.
std::string random_secret();

// Called by whoever takes a secret into memory. From then on the process leaves no core file,
// unless the environment has GANTRY_CORE_FILES=1.
void forbid_core_files();

}  // namespace gantry::secrets
