// SPDX-License-Identifier: Apache-2.0
// When the bucket is full, segments that the newest recovery point still lists must be deleted.
// Empty marker objects record their fate for a restore (docs/internals/formats/segment.md#markers).
// All calls block.
#pragma once

#include <optional>
#include <span>

#include "bucket/bucket.h"
#include "state/tier_table.h"

namespace gantry::tier {

// Records that `segment` has the retained messages of an earlier segment.
Result<void> mark_rewrite(bucket::Bucket& bucket, const state::Segment& segment);
// Records that the set `lineage` has deleted the upload on purpose.
Result<void> mark_erased(bucket::Bucket& bucket, const std::string& lineage,
                         const state::TierGarbage& garbage);
// Returns the position in such a marker's name, which is relative to the recovery folder. No later
// recovery point needs the marker.
std::optional<LogPosition> erased_at(std::string_view name);

struct AbsentSegment {
  std::string upload;
  std::optional<state::Segment> rewrite{};  // complete, and of the same range
  bool was_erased = false;

  bool is_lost() const { return !rewrite && !was_erased; }
};
// Returns the segments of an earlier catalog of `lineage` that are incomplete in the bucket.
Result<std::vector<AbsentSegment>> find_absent(bucket::Bucket& bucket, const std::string& lineage,
                                               std::span<const state::Segment> segments);

}  // namespace gantry::tier
