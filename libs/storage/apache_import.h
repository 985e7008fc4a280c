// SPDX-License-Identifier: Apache-2.0
// Reads the metadata of an Apache RocketMQ store, as one value to import into the replicated state.
#pragma once

#include "base/result.h"
#include "state/commands.h"
#include "storage/parts.h"

namespace gantry::storage {

// Reads topics, groups and offsets from config/*.json, and the open transactions from the log. Call
// it after recover(). Waits for the disk.
Result<state::ImportedState> read_apache_import(Parts& parts);

}  // namespace gantry::storage
