// SPDX-License-Identifier: Apache-2.0
#include "backup/back_up.h"

#include <fmt/core.h>

#include <algorithm>

#include "backup/record_check.h"
#include "errors/cause.h"
#include "lineage/deletion.h"
#include "protocol/backup_headers.h"
#include "state/state_machine.h"
#include "tier/segment_copy.h"
#include "tier/segment_reader.h"

namespace gantry::backup {
namespace {

constexpr int kCatalogAttempts = 10;

Result<std::vector<state::Segment>> segments_in(std::string_view snapshot) {
  state::StateMachine state;
  GANTRY_TRY(state.load_snapshot(snapshot));
  return state.tier().segments();
}

// Relates the member's log to a backup. Where the member still has the backup's last piece, the new
// pieces must also join it byte for byte.
Result<lineage::Relation> relate_to_backup(Source& source, const Source::Extent& extent,
                                           Archive& archive, const Manifest& before) {
  if (extent.file_bytes != before.file_bytes) return lineage::Relation();
  const lineage::Lineage saved = read_lineage(archive, before);
  const Piece& last = before.log.back();
  if (before.is_damaged || last.position < extent.begin || last.end() > extent.end)
    return lineage::relate(extent.lineage, saved);
  const auto there = GANTRY_TRY(source.read_log(last.position, last.bytes));
  if (Piece::of(last.position, there) == last)
    return lineage::relate(extent.lineage, saved, LogPosition(last.end()));
  lineage::Relation relation = lineage::relate(extent.lineage, saved);
  if (!relation.continues()) return relation;
  return lineage::Relation{lineage::Relation::Kind::kDiverged, LogPosition(last.position)};
}

Result<void> check_may_replace(Source& source, const Source::Extent& extent, Archive& archive,
                               const Manifest& before) {
  const auto relation = GANTRY_TRY(relate_to_backup(source, extent, archive, before));
  const auto allowed = lineage::may_delete({lineage::Successor{relation}});
  if (allowed) return {};
  return make_error(ErrorCode::kConflict, Cause::kOtherBackup,
                    fmt::format("the log of {} does not continue the existing backup: {}",
                                source.address(), allowed.error().message));
}

// Fails if a --local-only backup whose log starts at `begin` would lose messages of `before`.
Result<void> check_local_only(Archive& archive, const Manifest& before, std::int64_t begin) {
  const lineage::Successor successor{.relation = {lineage::Relation::Kind::kContinues},
                                     .has_segments = false};
  if (before.log.empty() ||
      lineage::may_delete({successor, needs_segments(archive, before, begin)}))
    return {};
  return make_error(
      ErrorCode::kConflict,
      "with --local-only, this backup would displace one that has segments, or their messages");
}

class Run {
 public:
  Run(Source& source, Archive& archive, const BackUpOptions& options, const Source::Extent& extent,
      Manifest before)
      : source_(source),
        archive_(archive),
        options_(options),
        extent_(extent),
        check_(extent.file_bytes, extent.own_from),
        before_(before),
        result_{std::move(before), 0, {}} {
    // Copy a corrupt log again: this member may have intact copies of the records.
    if (std::exchange(result_.manifest.is_damaged, false)) unused_.swap(result_.manifest.log);
    forget_before(extent.begin);
  }

  // Copies most of the log before the state. Retention may delete files meanwhile, and the state
  // must reflect that.
  Result<BackedUp> carry_out() {
    GANTRY_TRY(replace_missing());
    GANTRY_TRY(copy_until(extent_.end));
    auto state = copy_to_state();
    // Segments may be rewritten during a long run. Each retry has less to copy.
    for (int attempt = 1;
         !state && cause_of(state.error()) == Cause::kNotFound && attempt < kCatalogAttempts;
         ++attempt) {
      state = copy_to_state();
    }
    if (!state) return std::unexpected(state.error());
    if (check_.is_incomplete())
      GANTRY_TRY(
          note_damage({ErrorCode::kCorrupt, "the log is corrupt: its last record is incomplete"}));

    Manifest& manifest = result_.manifest;
    if (options_.pool == nullptr && !result_.has_all_segments)
      GANTRY_TRY(check_local_only(archive_, before_, extent_.begin));
    manifest.is_local_only = options_.pool == nullptr ? std::optional(true) : std::nullopt;
    const Piece earlier = std::exchange(manifest.state, Piece::of(state->end, state->snapshot));
    if (earlier.bytes > 0 && earlier != manifest.state) unused_.push_back(earlier);
    manifest.made_ms = options_.now_ms;
    manifest.file_bytes = extent_.file_bytes;
    manifest.term = state->term;
    manifest.tier_place = options_.tier_place;
    manifest.membership = state->membership;
    manifest.set_terms(state->terms);
    result_.lineage = manifest.lineage();
    lineage::merge_terms(result_.lineage.terms, extent_.lineage.terms);
    result_.lineage.names.merge(extent_.lineage.names);
    GANTRY_TRY(archive_.put(manifest.state.name(), state->snapshot));
    GANTRY_TRY(manifest.write(archive_));
    for (const Piece& piece : unused_) {
      const auto now = std::ranges::lower_bound(manifest.log, piece.position, {}, &Piece::position);
      if (now != manifest.log.end() && *now == piece) continue;  // it was copied again
      if (const auto removed = archive_.remove(piece.name()); !removed)
        result_.warnings.push_back(removed.error().message);
    }
    return std::move(result_);
  }

 private:
  Result<Source::State> copy_to_state() {
    auto state = source_.read_state();
    if (!state) return state;
    forget_before(state->begin);
    GANTRY_TRY(copy_until(state->end));
    if (extent_.begin != state->begin) {
      return make_error(ErrorCode::kUnavailable,
                        "retention deletes the log faster than it is copied");
    }
    result_.manifest.segments.clear();
    result_.unread_segments.clear();
    result_.segment_bytes = 0;
    result_.has_all_segments = !state->has_segments || options_.pool != nullptr;
    if (state->has_segments && options_.pool != nullptr) GANTRY_TRY(fill_pool(state->snapshot));
    return state;
  }

  Result<void> fill_pool(std::string_view snapshot) {
    const auto segments = segments_in(snapshot);
    const auto objects =
        GANTRY_TRY(segments ? options_.pool->list("") : std::unexpected(segments.error()));
    tier::UploadSizes pooled = tier::sizes_by_upload(objects);
    std::int64_t all_bytes = 0;
    for (const state::Segment& segment : *segments) all_bytes += segment.stored_bytes;
    for (const state::Segment& segment : *segments) {
      if (!options_.on_progress(result_.segment_bytes, all_bytes)) {
        return make_error(ErrorCode::kUnavailable, "the backup was interrupted");
      }
      const bool is_pooled = pooled[segment.upload] == segment.stored_bytes;
      if (is_pooled && !has_own_copy(before_, segment)) {
        result_.unread_segments.push_back(segment);
      } else if (!is_pooled || !tier::verify_segment(*options_.pool, segment)) {
        const auto copied = tier::copy_segment(std::bind_front(&Source::read_segment, &source_),
                                               segment, *options_.pool, segment.upload);
        if (!copied) {
          GANTRY_TRY(leave_out(copied.error()));
          continue;
        }
        result_.copied_segment_bytes += segment.stored_bytes;
      }
      result_.manifest.segments.push_back(segment.upload);
      result_.segment_bytes += segment.stored_bytes;
    }
    return {};
  }

  Result<void> leave_out(const Error& error) {
    if (cause_of(error) != Cause::kDamagedSegment) return std::unexpected(error);
    if (!options_.accepts_damage) {
      return make_error(ErrorCode::kCorrupt,
                        error.message + "; --accept-damage leaves the segment out");
    }
    result_.has_all_segments = false;
    result_.warnings.push_back(error.message);
    return {};
  }

  std::int64_t next() const {
    return result_.manifest.log.empty() ? extent_.begin : result_.manifest.log.back().end();
  }

  void forget_before(std::int64_t begin) {
    std::vector<Piece>& log = result_.manifest.log;
    const auto kept = std::ranges::lower_bound(log, begin, {}, &Piece::position);
    unused_.insert(unused_.end(), log.begin(), kept);
    log.erase(log.begin(), kept);
    extent_.begin = begin;
  }

  // Copies missing pieces again. A bucket's expiry rule may have deleted some.
  Result<void> replace_missing() {
    for (const Piece& piece : result_.manifest.log) {
      GANTRY_TRY(note_progress(piece.position, extent_.end));
      const auto is_there = GANTRY_TRY(archive_.has(piece.name()));
      if (is_there) continue;
      const auto bytes = GANTRY_TRY(source_.read_log(piece.position, piece.bytes));
      if (Piece::of(piece.position, bytes) != piece) {
        return make_error(ErrorCode::kCorrupt,
                          fmt::format("the object {} is missing, and {} has other bytes there",
                                      piece.name(), source_.address()));
      }
      GANTRY_TRY(archive_.put(piece.name(), bytes));
      result_.warnings.push_back(
          fmt::format("the object {} was missing, and is copied again", piece.name()));
    }
    return {};
  }

  Result<void> note_progress(std::int64_t at, std::int64_t end) const {
    if (options_.on_progress(at - extent_.begin, end - extent_.begin)) return {};
    return make_error(ErrorCode::kUnavailable, "the backup was interrupted");
  }

  Result<void> copy_until(std::int64_t end) {
    for (std::int64_t at = next(); at < end; at = next()) {
      GANTRY_TRY(note_progress(at, end));
      const auto bytes =
          source_.read_log(at, std::min({protocol::kBackupPieceBytes, end - at,
                                         extent_.file_bytes - at % extent_.file_bytes}));
      if (bytes) {
        GANTRY_TRY(keep(at, *bytes));
      } else if (const auto now = source_.extent(); now && now->begin > at) {
        forget_before(now->begin);
      } else {
        return std::unexpected(bytes.error());
      }
    }
    return {};
  }

  Result<void> keep(std::int64_t position, std::string_view bytes) {
    if (const auto checked = check_.add(position, bytes); !checked)
      GANTRY_TRY(note_damage(checked.error()));
    const Piece piece = Piece::of(position, bytes);
    // An interrupted run has copied the pieces up to the first one that is missing.
    is_resuming_ = is_resuming_ && archive_.has(piece.name()).value_or(false);
    if (!is_resuming_) GANTRY_TRY(archive_.put(piece.name(), bytes));
    result_.manifest.log.push_back(piece);
    result_.copied_bytes += piece.bytes;
    return {};
  }

  Result<void> note_damage(const Error& error) {
    std::string text = fmt::format("{}: {}", source_.address(), error.message);
    if (!options_.accepts_damage)
      return make_error(error.code,
                        text + "; copy from another member with --from, or use --accept-damage");
    result_.manifest.is_damaged = true;
    result_.warnings.push_back(std::move(text));
    return {};
  }

  Source& source_;
  Archive& archive_;
  const BackUpOptions& options_;
  Source::Extent extent_;
  RecordCheck check_;
  const Manifest before_;  // has no log if there was no backup
  BackedUp result_;
  bool is_resuming_ = true;
  std::vector<Piece> unused_;  // unused once the new manifest is written
};

}  // namespace

bool needs_segments(Archive& archive, const Manifest& older, std::int64_t begin) {
  if (!older.segments.empty()) return true;
  if (older.is_local_only || older.log.front().position >= begin) return false;
  // Earlier releases do not record --local-only. It was used if the state has segments.
  const auto snapshot = older.state.read(archive);
  const auto segments = snapshot ? segments_in(*snapshot) : std::unexpected(snapshot.error());
  return !segments || segments->empty();
}

bool has_own_copy(const Manifest& older, const state::Segment& segment) {
  return segment.from.v < older.state.position &&
         std::ranges::count(older.segments, segment.upload) == 0;
}

Result<BackedUp> back_up(Source& source, Archive& archive, const BackUpOptions& options) {
  const auto extent = GANTRY_TRY(source.extent());
  if (extent.set != options.set) {
    return make_error(ErrorCode::kInvalidArgument,
                      fmt::format("{} is a member of {}", source.address(), extent.set));
  }
  const auto before = Manifest::read(archive);
  if (!before && before.error().code != ErrorCode::kNotFound)
    return std::unexpected(before.error());
  if (before) GANTRY_TRY(check_may_replace(source, extent, archive, *before));
  if (before && options.pool == nullptr && !options.tier_place.empty())
    GANTRY_TRY(check_local_only(archive, *before, extent.begin));
  return Run(source, archive, options, extent, before.value_or(Manifest())).carry_out();
}

}  // namespace gantry::backup
