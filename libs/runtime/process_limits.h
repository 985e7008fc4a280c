// SPDX-License-Identifier: Apache-2.0
// The CPUs and memory that this process may use, with cgroup v1 and v2 limits. Read once at start.
#pragma once

#include <cstdint>
#include <string>

namespace gantry::runtime {

struct ProcessLimits {
  int cpus = 1;                   // rounded up from a quota
  std::int64_t memory_bytes = 0;  // the cgroup's limit, else the machine's memory
  bool operator==(const ProcessLimits&) const = default;
};

ProcessLimits process_limits();

// Returns `machine`, reduced to the limits of the cgroups mounted at `root`. `own` is the text of
// /proc/self/cgroup; the lowest limit of that cgroup and its ancestors applies. Missing or
// unparsable files impose no limit. If a cgroup has version 2 files, its version 1 files are
// ignored.
ProcessLimits within_cgroup(ProcessLimits machine, const std::string& root,
                            const std::string& own = {});

}  // namespace gantry::runtime
