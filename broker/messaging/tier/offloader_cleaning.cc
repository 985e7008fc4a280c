// SPDX-License-Identifier: Apache-2.0
// The jobs of Offloader that free space in the bucket.
#include <fmt/format.h>

#include "broker/messaging/tier/offloader.h"
#include "errors/cause.h"
#include "lineage/deletion.h"
#include "storage/own_lineage.h"
#include "tier/erased_segments.h"

namespace gantry::broker {
namespace {

constexpr std::int64_t kReclaimPeriodUs = 60'000'000, kStrandedPeriodUs = 600'000'000;
constexpr std::size_t kDeletionsAtOnce = 16;

std::string reserve_folder(const std::string& lineage) { return lineage + "/reserve/"; }

}  // namespace

// Whether this broker set can delete bucket data that it took over from another set. It must first
// wait for tierDeleteAfter. If recovery points are enabled, it must also have written one.
bool Offloader::may_delete_inherited(const state::TierSettings& settings) const {
  const auto& since_ms = with_.prefix.rights().inherited_since_ms;
  return since_ms && with_.recovery.is_established() &&
         context_.clock.wall_ms() - *since_ms >= 1000 * settings.delete_after_s;
}

// A stranded point stays until the user removes its manifest, so the job is repeated for those.
bool Offloader::erase_former_points(const state::TierSettings& settings) {
  const bool is_due = !has_erased_former_points_ ||
                      (!stranded_.empty() && context_.clock.steady_us() >= look_at_stranded_us_);
  if (!is_due || !may_delete_inherited(settings)) return false;
  std::map<std::string, std::unique_ptr<bucket::Bucket>> folders;  // by lineage
  const std::vector<std::string> lineages = claim().lineages;
  for (const std::string& id : std::span(lineages).first(lineages.size() - 1))
    folders[id] = with_.open_points(id);
  using Stranded = std::vector<protocol::StrandedPoint>;
  run(
      [this, folders = std::move(folders), live = storage::committed_lineage(context_.storage)](
          bool owns, const std::stop_token&) -> Result<Stranded> {
        if (!owns)
          return make_error(ErrorCode::kConflict, Cause::kForeignBucket,
                            "tierPlace has another owner now");
        Stranded stranded;
        for (const auto& [id, folder] : folders) {
          const auto kept = GANTRY_TRY(backup::erase_former_points(*folder, live));
          for (const backup::RecoveryPoint& point : kept)
            stranded.push_back({id, point.manifest, point.made_ms});
          GANTRY_TRY(bucket_.remove_folder(reserve_folder(id)));
        }
        return stranded;
      },
      [this](Stranded stranded) {
        has_erased_former_points_ = true;
        stranded_ = std::move(stranded);
        look_at_stranded_us_ = context_.clock.steady_us() + kStrandedPeriodUs;
        finish({});
      });
  return true;
}

// Deletes segments that have been unused for tierDeleteAfter. The delay allows for reads in flight,
// lagging followers and a former leader's late writes. A standby site must know of the change too.
//
// Segments that a recovery point needs are normally kept. If the bucket is full, they are deleted
// too, to make room for a newer recovery point.
bool Offloader::delete_garbage(const state::TierSettings& settings) {
  const std::int64_t freed_before_ms =
      context_.storage.store_time().passed_ms() - 1000 * settings.delete_after_s;
  const LogPosition in_points_from = with_.recovery.oldest_end(),
                    durable =
                        std::min(context_.storage.log().durable(), context_.storage.standby_end());
  const LogPosition freed_before = space_.is_full() ? durable : std::min(in_points_from, durable);
  const bool deletes_inherited = has_erased_former_points_ && may_delete_inherited(settings);
  const std::string own = claim().lineages.back();
  std::vector<state::TierGarbage> due;
  for (const state::TierGarbage& garbage : catalog().garbage()) {
    // Garbage has only messages that expired, were deleted or were written again. That holds for a
    // copy of the log only once it has the record that freed the segment.
    if (!lineage::may_delete({.is_loss_requested = garbage.freed_at <= freed_before}) ||
        garbage.freed_ms > freed_before_ms || due.size() == kDeletionsAtOnce)
      break;
    if (deletes_inherited || garbage.upload.starts_with(own + '/')) due.push_back(garbage);
  }
  if (due.empty()) return false;
  run(
      [this, due, own, marks_from = in_points_from](
          bool owns, const std::stop_token&) mutable -> Result<std::vector<std::string>> {
        std::vector<std::string> deleted;
        for (const state::TierGarbage& garbage : due) {
          if (!owns && !garbage.upload.starts_with(own + '/')) continue;
          GANTRY_TRY(bucket_.remove_folder(garbage.upload + '/'));
          deleted.push_back(garbage.upload);
          // A recovery point might refer to the segment. Mark it as erased on purpose, so that a
          // restore does not report it as missing. Stop marking after the first failure.
          if (garbage.freed_at > marks_from && !tier::mark_erased(bucket_, own, garbage)) {
            marks_from = LogPosition(INT64_MAX);
          }
        }
        return deleted;
      },
      [this, first_freed_at = due.front().freed_at](std::vector<std::string> deleted) {
        // Replacing a segment with a smaller copy frees space only now, when the original is
        // deleted. Retry at once the replacements that failed for lack of space.
        if (first_freed_at <= last_replaced_at_)
          next_reclaim_us_ = failures_[kCollect].retry_us = 0;
        commit({Change::Kind::kForget, std::move(deleted)});
      });
  return true;
}

// Reserves bucket space by writing filler objects. They are deleted when the bucket is full. That
// makes room to copy a segment without its expired messages, before deleting the original.
bool Offloader::fill_reserve() {
  const std::int64_t file_bytes = context_.storage.log().file_bytes();
  const std::int64_t piece_bytes = std::min<std::int64_t>(4 << 20, file_bytes);
  if (space_.is_reclaiming() || reserve_pieces_ * piece_bytes >= file_bytes) return false;
  std::int64_t stored_bytes = 0;
  for (const state::Segment& segment : catalog().segments()) stored_bytes += segment.stored_bytes;
  if ((reserve_pieces_ + 1) * piece_bytes > stored_bytes / 4) return false;
  run(
      [this, piece_bytes,
       name = reserve_folder(claim().lineages.back()) + std::to_string(reserve_pieces_)](
          bool, const std::stop_token&) -> Result<bool> {
        auto exists = bucket_.has(name);
        if (exists && !*exists)
          GANTRY_TRY(bucket_.put(name, std::string(static_cast<std::size_t>(piece_bytes), '\0')));
        return exists;
      },
      [this](bool) {
        ++reserve_pieces_;
        finish({});
      });
  return true;
}

bool Offloader::collect_segment(const state::TierSettings& settings) {
  const std::int64_t erase_within_ms = 1000 * settings.erase_within_s;
  if (space_.is_reclaiming() && context_.clock.steady_us() >= next_reclaim_us_) {
    next_reclaim_us_ = context_.clock.steady_us() + kReclaimPeriodUs;
    space_.allow_rewrites();
    is_collection_due_ = true;
  }
  if (std::exchange(is_collection_due_, false)) {
    plan_.update(context_.storage.state(), context_.storage.store_time().passed_ms() -
                                               (space_.is_reclaiming() ? 0 : erase_within_ms));
  }
  const state::Segment* const next = plan_.take(catalog());
  if (next == nullptr) {
    if (plan_.has_failures()) return false;
    damage_.clear();
    space_.note_all_reclaimed();
    return false;
  }
  collecting_ = next->from;
  run(
      [this, segment = *next, retained = plan_.retained()](bool, const std::stop_token&) {
        return tier::measure_segment(bucket_, segment, *retained);
      },
      [this, segment = *next, erase_within_ms](const tier::SegmentUsage& usage) {
        decide_on(segment, usage, erase_within_ms);
      });
  return true;
}

void Offloader::decide_on(const state::Segment& segment, const tier::SegmentUsage& usage,
                          std::int64_t erase_within_ms) {
  if (!usage.has_dead_messages) return finish({});
  const Change replace{Change::Kind::kReplace, {segment.upload}};
  if (usage.live_bytes == 0) return commit(replace);
  const std::int64_t now_ms = context_.storage.store_time().passed_ms();
  const std::int64_t dirty_ms = now_ms - segment.dirty_since_ms.value_or(now_ms);
  if (usage.dead_bytes <= usage.live_bytes / (space_.is_reclaiming() ? 8 : 1) &&
      dirty_ms < erase_within_ms) {
    return segment.dirty_since_ms ? finish({})
                                  : commit({Change::Kind::kMarkDirty, {segment.upload}});
  }
  if (!space_.may_rewrite()) {
    plan_.retry_later(segment.from);
    return finish({});
  }
  if (space_.is_full()) reserve_pieces_ = 0;
  write_segment(
      replace,
      [this, segment, retained = plan_.retained(),
       reserve = space_.is_full() ? reserve_folder(claim().lineages.back()) : ""](
          const std::string& upload, const std::stop_token& stop) -> Result<state::Segment> {
        if (!reserve.empty()) GANTRY_TRY(bucket_.remove_folder(reserve));
        auto rewritten =
            tier::rewrite_segment(bucket_, segment, *retained, upload, builder_bytes(), stop);
        if (rewritten && rewritten->parts > 0) GANTRY_TRY(tier::mark_rewrite(bucket_, *rewritten));
        return rewritten;
      });
}

}  // namespace gantry::broker
