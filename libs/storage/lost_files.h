// SPDX-License-Identifier: Apache-2.0
// Finds the oldest log files missing at start-up (docs/internals/adr/0047-repairing-corruption.md).
// Without them, the indexes would load as if retention had deleted these files. Blocks.
#pragma once

#include "storage/parts.h"

namespace gantry::storage {

// Recreates, filled with zeros, those that the bucket cannot replace. The snapshot is loaded, and
// the indexes are not. The arguments are those of QueueStore::load(). A member of a set fails if
// its snapshot does not cover these files, because its state would diverge.
Result<void> recreate_oldest_files(Parts& parts, LogPosition queues_end, bool writes_lost);

}  // namespace gantry::storage
