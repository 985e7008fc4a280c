// SPDX-License-Identifier: Apache-2.0
// Private to libs/backup: gives a restored set its offloaded messages. It either gets its own copy
// of the backup's segments, or inherits those of the original. Blocks.
#pragma once

#include "backup/log_extension.h"
#include "backup/restore.h"

namespace gantry::backup {

struct Lineages {
  std::string original;          // of the set that was backed up
  std::vector<std::string> all;  // of the new set; the last is its own
};

struct SegmentRestore {
  const std::string& store;
  const Manifest& manifest;
  const state::StateMachine& state;
  const Lineages& lineages;
  const RestoreOptions& options;
};
// Appends the changes of the catalog to `log`.
Result<void> restore_segments(const SegmentRestore& job, LogExtension& log, Restored& restored);

}  // namespace gantry::backup
