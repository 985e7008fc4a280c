// SPDX-License-Identifier: Apache-2.0
// Creates a store from a backup. Its member is new, and the only voter of a new group, which never
// talks to the backed-up group. Queues and indexes are rebuilt at its first start. Blocks.
#pragma once

#include "backup/manifest.h"
#include "state/tier_settings.h"

namespace gantry::backup {

struct RestoreOptions {
  std::string store;         // a missing or empty directory; created completely or not at all
  std::string raft_address;  // the member's; if empty, it is recorded when another member joins
  OnProgress on_progress;
  Archive* pool = nullptr;  // has the backup's segments; if null, the original's are inherited
  // The set's folder in its tierPlace. The segments are copied there, or else looked for there.
  Archive* tier = nullptr;
  // For a recovery point: the lineages of the prefix's owner, which the new set succeeds.
  std::vector<std::string> owners{};
  bool accepts_damage = false;  // in the pool
};

struct Restored {
  std::vector<std::string> groups_to_reset;  // see state::groups_with_own_offsets()
  std::vector<std::string> missing_segments, warnings;
  std::int64_t staged_bytes = 0;  // of segments in the store
  std::optional<state::TierSettings> tier_settings;
};

// Fails with kConflict if the directory is not empty.
Result<Restored> restore(Archive& archive, const Manifest& manifest, const RestoreOptions& options);

}  // namespace gantry::backup
