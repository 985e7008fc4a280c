// SPDX-License-Identifier: Apache-2.0
// The limit on a process's open files.
#pragma once

namespace gantry::process {

// Raises the limit to the hard limit, because each queue, connection and log file needs a
// descriptor. Also grows the kernel's descriptor table now, rather than while clients wait.
void raise_open_files_limit();

}  // namespace gantry::process
