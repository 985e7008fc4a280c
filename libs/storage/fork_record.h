// SPDX-License-Identifier: Apache-2.0
// Records a fork in the log, before a leader that may lack acknowledged messages reuses their
// offsets (ADR 0045). Log shard only.
#pragma once

#include "state/offset_manager.h"
#include "state/proposals.h"
#include "storage/parts.h"

namespace gantry::storage {

// Call at the start of a term, before any message is appended. Also moves stored offsets that are
// beyond their queue's end back to that end.
void record_fork(Parts& parts, state::Proposals& proposals, state::OffsetManager& offsets,
                 state::Proposals::Done done);

}  // namespace gantry::storage
