// SPDX-License-Identifier: Apache-2.0
// How many files a process may have open.
#pragma once

namespace gantry::process {

// Raises the limit as far as the hard limit allows: each queue, connection and log file needs one.
// The kernel makes room for them now, and not while clients wait.
void raise_open_files_limit();

}  // namespace gantry::process
