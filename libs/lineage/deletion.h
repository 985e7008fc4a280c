// SPDX-License-Identifier: Apache-2.0
// The rule for deleting or replacing a copy of a broker set's log.
// docs/internals/adr/0056-lineage.md lists its callers. Pure.
#pragma once

#include "lineage/lineage.h"

namespace gantry::lineage {

// The copy that is kept.
struct Successor {
  Relation relation;  // its relation to the copy that is deleted
  bool is_intact = true;
  bool has_segments = true;  // false if some or all of its segments were left out
};

struct Deletion {
  std::optional<Successor> successor{};
  bool has_segments = false;  // whether the copy that is deleted has segments
  // Set by retention, a purge, forced cleaning, a deletion or --accept-loss. An option that merely
  // copies less data does not request a loss.
  bool is_loss_requested = false;
};

// Fails with kConflict and the reason if the copy must stay.
Result<void> may_delete(const Deletion& deletion);

}  // namespace gantry::lineage
