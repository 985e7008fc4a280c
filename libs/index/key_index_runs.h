// SPDX-License-Identifier: Apache-2.0
// Manages the runs of one directory, ordered by range: loads them, finds gaps and plans merges.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "index/key_index.h"
#include "index/key_index_run.h"
#include "io/file_system.h"

namespace gantry::index {

// In the order of their ranges, which do not overlap.
using RunList = std::vector<RunPtr>;

struct LoadedRuns {
  RunList runs;
  std::uint64_t damaged = 0;
};

// Loads the runs in the directory. Removes temporary files, leftover inputs of merges, and runs
// below `log_begin`; sets corrupt runs aside. Fails if the directory cannot be read or changed.
Result<LoadedRuns> load_runs(io::FileSystem& fs, const std::string& directory,
                             LogPosition log_begin);

// Renames a corrupt run to `*.damaged`, and logs that.
void set_run_aside(io::FileSystem& fs, const std::string& directory, const std::string& path,
                   const std::optional<LogRange>& range, const Error& why);

// Returns the first uncovered range at or after `from`. Its end is kLogPositionMax if nothing later
// is covered. `covered` may be in any order, but must not overlap.
LogRange first_gap(std::vector<LogRange> covered, LogPosition from);

struct MergePlan {
  std::size_t first = 0;  // index into the RunList
  std::size_t count = 0;
  std::uint32_t level = 0;  // of the result
};
// Picks the lowest level that has `merge_fanout` runs with no gap or higher-level run between them,
// and there the oldest such sequence whose result stays within the limits. Lower-level runs before
// or among them, from gaps that were filled later, are included.
std::optional<MergePlan> plan_merge(const RunList& runs, const KeyIndexOptions& options);

}  // namespace gantry::index
