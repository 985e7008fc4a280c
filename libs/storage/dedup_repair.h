// SPDX-License-Identifier: Apache-2.0
// Rebuilds a corrupt deduplication index from the log. Its file is only read at start-up.
#pragma once

#include "storage/parts.h"

namespace gantry::storage {

// Call after the replay. Like the check of consume queues, it runs only with a tierPlace. Blocks.
Result<void> check_dedup_index(Parts& parts);

}  // namespace gantry::storage
