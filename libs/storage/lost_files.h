// SPDX-License-Identifier: Apache-2.0
// Detects at start-up that the oldest log files are missing
// (docs/internals/adr/0047-repairing-corruption.md). Otherwise the indexes would load as if
// retention had deleted these files. Blocks.
#pragma once

#include "storage/parts.h"

namespace gantry::storage {

// Recreates as zeros the missing files that the bucket cannot replace. Call it after loading the
// snapshot and before loading the indexes; the arguments are those of QueueStore::load(). A member
// of a set fails if its snapshot does not cover these files, because its state would diverge.
Result<void> recreate_oldest_files(Parts& parts, LogPosition queues_end, bool writes_lost);

}  // namespace gantry::storage
