// SPDX-License-Identifier: Apache-2.0
#include "backup/restore_segments.h"

#include <fmt/format.h>

#include <set>

#include "errors/cause.h"
#include "tier/erased_segments.h"
#include "tier/ownership.h"
#include "tier/segment_copy.h"
#include "tier/segment_reader.h"
#include "tier/staged_bucket.h"

namespace gantry::backup {
namespace {

Result<void> replace_segment(const SegmentRestore& job, LogExtension& log,
                             const std::string& upload, const std::optional<state::Segment>& next) {
  using Kind = state::TierChange::Kind;
  const auto append = [&](state::TierChange change) {
    change.passed_ms = log.store_ms() - job.state.timers().stepped_ms();
    return log.append(state::change_tier_command(log.stamp(), change));
  };
  // An inherited rewrite is garbage if its leader has abandoned it.
  if (next && job.options.pool == nullptr) GANTRY_TRY(append({Kind::kForget, {next->upload}}));
  if (next) GANTRY_TRY(append({Kind::kOpen, {next->upload}}));
  return append({.kind = Kind::kReplace, .names = {upload}, .segment = next});
}

Result<void> inherit_segments(const SegmentRestore& job, LogExtension& log, Restored& restored) {
  const auto& segments = job.state.tier().segments();
  if (job.options.tier == nullptr) {
    restored.warnings.push_back(fmt::format(
        "{} segments are not restored, and must still exist in the original's tierPlace; "
        "--tier-place checks that, and so does `gantry tier check`",
        segments.size()));
    return {};
  }
  const auto absent =
      GANTRY_TRY(tier::find_absent(*job.options.tier, job.lineages.original, segments));
  for (const tier::AbsentSegment& segment : absent) {
    if (segment.is_lost()) {
      restored.missing_segments.push_back(segment.upload);
      continue;
    }
    GANTRY_TRY(replace_segment(job, log, segment.upload, segment.rewrite));
    restored.warnings.push_back(fmt::format(
        "the segment {} was erased later, so its expired and deleted messages are missing",
        segment.upload));
  }
  return {};
}

// Copies the segments under new names, which the original set neither knows nor deletes.
Result<void> copy_segments(const SegmentRestore& job, Archive& to, std::int64_t all_bytes,
                           LogExtension& log, Restored& restored) {
  const std::set<std::string> pooled(job.manifest.segments.begin(), job.manifest.segments.end());
  std::int64_t done_bytes = 0;
  for (const state::Segment& segment : job.state.tier().segments()) {
    if (!job.options.on_progress(done_bytes, all_bytes)) {
      return make_error(ErrorCode::kUnavailable, "the restore was interrupted");
    }
    done_bytes += segment.stored_bytes;
    state::Segment copy = segment;
    copy.upload = fmt::format("{}/segments/0-{}", job.lineages.all.back(), segment.from.v);
    const auto copied = tier::copy_segment(
        std::bind_front(tier::download, std::ref(*job.options.pool)), segment, to, copy.upload);
    if (copied) {
      GANTRY_TRY(replace_segment(job, log, segment.upload, copy));
    } else if (cause_of(copied.error()) != Cause::kDamagedSegment) {
      return std::unexpected(copied.error());
    } else if (job.options.accepts_damage || !pooled.contains(segment.upload)) {
      restored.missing_segments.push_back(segment.upload);
      GANTRY_TRY(to.remove_folder(copy.upload + '/'));
    } else {
      return make_error(
          ErrorCode::kCorrupt,
          "the backup is damaged; --accept-damage restores the rest: " + copied.error().message);
    }
  }
  return {};
}

// A prefix without an owner gets one only at the end, so that a failed restore can be repeated.
Result<void> upload_segments(const SegmentRestore& job, std::int64_t all_bytes, LogExtension& log,
                             Restored& restored) {
  Archive& place = *job.options.tier;
  const tier::Claim claim{job.lineages.all};
  if (tier::read_owner(place)) GANTRY_TRY(tier::claim_prefix(place, claim));
  GANTRY_TRY(copy_segments(job, place, all_bytes, log, restored));
  GANTRY_TRY(tier::claim_prefix(place, claim));
  return {};
}

}  // namespace

Result<void> restore_segments(const SegmentRestore& job, LogExtension& log, Restored& restored) {
  if (job.state.tier().segments().empty()) return {};
  if (job.options.pool == nullptr) return inherit_segments(job, log, restored);
  std::int64_t bytes = 0;
  for (const state::Segment& segment : job.state.tier().segments()) bytes += segment.stored_bytes;
  if (job.options.tier != nullptr) return upload_segments(job, bytes, log, restored);
  if (const auto space = io::posix_file_system().space(job.store);
      space && space->available_bytes < bytes) {
    return make_error(
        ErrorCode::kDiskFull,
        fmt::format("the backup has {} MiB of segments, which do not fit on this disk; "
                    "--tier-place copies them to the bucket instead",
                    bytes >> 20));
  }
  const auto staged = GANTRY_TRY(bucket::open_bucket(job.store, tier::kStagedFolder, {}));
  restored.staged_bytes = bytes;
  return copy_segments(job, *staged, bytes, log, restored);
}

}  // namespace gantry::backup
