// SPDX-License-Identifier: Apache-2.0
// Brings the backup in an archive up to date. The earlier backup stays intact until that has
// succeeded. Blocks.
#pragma once

#include <string>
#include <vector>

#include "backup/manifest.h"
#include "backup/source.h"
#include "state/tier_table.h"

namespace gantry::backup {

struct BackUpOptions {
  std::string set;  // the member must belong to this set
  std::int64_t now_ms = 0;
  bool accepts_damage = false;  // in the member's log and segments
  OnProgress on_progress;
  Archive* pool = nullptr;  // stores the segments; if null, the backup only refers to them
  std::string tier_place{};
};

struct BackedUp {
  Manifest manifest;
  std::int64_t copied_bytes = 0;  // of the log
  std::vector<std::string> warnings;
  std::int64_t segment_bytes = 0, copied_segment_bytes = 0;
  bool has_all_segments = true;
  lineage::Lineage lineage{};                     // with more terms than the manifest has
  std::vector<state::Segment> unread_segments{};  // those already in the pool
};

// Whether `older`, which is in `archive`, has messages that only segments can add to a log that
// starts at `begin`.
bool needs_segments(Archive& archive, const Manifest& older, std::int64_t begin);
// Whether `older` has the segment's messages in another place, so that it could replace a corrupt
// one.
bool has_own_copy(const Manifest& older, const state::Segment& segment);

// Fails with kConflict if the archive has a backup of another log.
Result<BackedUp> back_up(Source& source, Archive& archive, const BackUpOptions& options);

}  // namespace gantry::backup
