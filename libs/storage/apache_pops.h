// SPDX-License-Identifier: Apache-2.0
// Finds the messages that were popped but not acknowledged when an Apache RocketMQ store was
// closed. Waits for the disk.
#pragma once

#include <vector>

#include "state/commands.h"
#include "storage/parts.h"

namespace gantry::storage {

// `config` is the part of the import that has been read so far.
std::vector<state::PopHeld> pops_open_at_apache(Parts& parts, const state::ImportedState& config);

}  // namespace gantry::storage
