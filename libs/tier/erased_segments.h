// SPDX-License-Identifier: Apache-2.0
// A full bucket must delete segments that the newest recovery point still lists. Empty marker
// objects tell a restore what became of them (docs/internals/formats/segment.md#markers). All calls
// block.
#pragma once

#include <optional>
#include <span>

#include "bucket/bucket.h"
#include "state/tier_table.h"

namespace gantry::tier {

// `segment` has the retained messages of an earlier one.
Result<void> mark_rewrite(bucket::Bucket& bucket, const state::Segment& segment);
// The set `lineage` has deleted the upload on purpose.
Result<void> mark_erased(bucket::Bucket& bucket, const std::string& lineage,
                         const state::TierGarbage& garbage);
// Of such a marker, by its name in the recovery folder: no later point needs it.
std::optional<LogPosition> erased_at(std::string_view name);

struct AbsentSegment {
  std::string upload;
  std::optional<state::Segment> rewrite{};  // complete, and of the same range
  bool was_erased = false;

  bool is_lost() const { return !rewrite && !was_erased; }
};
// Those segments of an earlier catalog of `lineage` that are no longer complete.
Result<std::vector<AbsentSegment>> find_absent(bucket::Bucket& bucket, const std::string& lineage,
                                               std::span<const state::Segment> segments);

}  // namespace gantry::tier
