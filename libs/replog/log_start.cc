// SPDX-License-Identifier: Apache-2.0
// The part of Log that runs at start-up: opening the files and recovery.
#include <fmt/core.h>

#include "base/rare_branch.h"
#include "logging/log.h"
#include "replog/file_size.h"
#include "replog/log.h"

namespace gantry::replog {
namespace {
constexpr Logger kLog("replog");
}

Result<void> Log::open() {
  GANTRY_TRY(io::create_directories_durably(fs_, options_.raft_directory));
  const bool recreates = options_.recreates_files &&
                         stored_file_bytes(fs_, options_.raft_directory) == options_.file_bytes;
  files_ = GANTRY_TRY(
      LogFiles::open(fs_, {options_.commit_log_directory, options_.file_bytes, recreates}));
  hard_state_ =
      GANTRY_TRY(HardStateFile::open(fs_, options_.raft_directory + "/hardstate",
                                     options_.file_bytes, options_.new_member_uuid, &created_));
  checkpoint_ = GANTRY_TRY(CheckpointFile::open(fs_, options_.raft_directory + "/checkpoint"));
  const std::string boot_id = fs_.boot_id();
  same_boot_ = last_checkpoint() && !boot_id.empty() && last_checkpoint()->boot_id == boot_id;
  read_write_mark();
  return {};
}

void Log::read_write_mark() {
  mark_.open(fs_, member_uuid(), options_.commit_log_directory);
  run_ = hard_state_->state().starts + 1;
  if (same_boot_) marked_end_ = mark_.left_by(last_checkpoint()->run);
  // A record ends with a separator. A blank, which ends with its file, does not.
  if (!marked_end_ || marked_end_->v % options_.file_bytes == 0) return;
  char last = 0;
  const auto read = files_->read(*marked_end_ - 1, {&last, 1});
  mark_is_ahead_ = !read || last == 0;
}

namespace {

bool only_voter(const raft::Membership& membership, const std::string& uuid) {
  return membership.voter_count() == 1 && membership.is_voter(uuid);
}

std::unexpected<Error> loss_needs_consent(const LogFiles& files, const DamagedRange& loss) {
  return make_error(
      ErrorCode::kCorrupt,
      fmt::format("the log has corrupt or missing records from {} to {} ({}), and no other member "
                  "has a copy: put back the file {} and any later damaged one, promote a standby, "
                  "restore a backup "
                  "or recovery point, or accept the loss with tierAcceptLossBefore={}",
                  loss.from.v, loss.to.v, loss.reason,
                  position_file_name(files.file_start(loss.from).v), loss.to.v));
}

}  // namespace

// Explains why acknowledged bytes may be lost. They were in the page cache (ASYNC_FLUSH) or on
// disk. The cache survives a process crash if the volume stays attached; the disk survives a
// reboot.
std::string Log::possible_loss(const ScanResult& scan) const {
  const auto& checkpoint = last_checkpoint();
  const LogPosition known = checkpoint ? checkpoint->durable : LogPosition(0);
  if (!scan.damaged.empty()) {
    return fmt::format("the log is corrupt at {} ({})", scan.damaged.front().from.v,
                       scan.damaged.front().reason);
  }
  if (scan.end < known) {
    return fmt::format("the log ends at {} although {} was synced", scan.end.v, known.v);
  }
  // The end is torn by a crash, or corrupt. Corrupt bytes may have been acknowledged.
  if (scan.garbage_behind_end)
    return fmt::format("the log's end does not verify ({})", scan.end_reason);
  if (created_ || (checkpoint && checkpoint->clean)) return {};
  if (!checkpoint && scan.end == files_->begin()) return {};
  if (checkpoint && !checkpoint->async_flush) return {};
  if (!same_boot_) return "the machine went down without a clean stop";
  if (!marked_end_)
    return "the stop was not clean, and nothing proves that the volume has kept all writes";
  if (scan.end >= *marked_end_) return {};
  return fmt::format(
      "the log ends at {} although {} was written: the volume has lost its page cache", scan.end.v,
      marked_end_->v);
}

Result<RecoveredLog> Log::recover(LogPosition from, EpochTable epochs,
                                  raft::MembershipLog::Entry membership,
                                  LogPosition known_committed, LogListener& listener,
                                  LogPosition indexed) {
  listener_ = &listener;
  epochs_ = std::move(epochs);
  RecoveredLog result;
  result.memberships.reset(std::move(membership));
  bool alone = only_voter(result.memberships.current(), member_uuid());
  bool always_alone = alone, has_damage = false;
  bool stopped = false, behind_hole = false;
  std::optional<std::int64_t> kept_ms;  // the store time of the last record that stays
  ScanOptions options;
  // The files may end before `from` if a snapshot installation was interrupted.
  options.from = std::min(std::max(from, files_->begin()), files_->end());
  options.record_bytes_max = options_.stored_bytes_max();
  if (last_checkpoint()) options.durable = last_checkpoint()->durable;
  const bool seems_whole = marked_end_ ? !mark_is_ahead_ : same_boot_ && last_checkpoint()->clean;
  std::optional<DamagedRange> unaccepted;
  const auto note_loss = [&](const DamagedRange& loss) {
    if (!alone || loss.to <= options_.accepted_loss_end) return;
    if (!unaccepted) unaccepted = loss;
    unaccepted->to = loss.to;
    stopped = true;  // the indexes must not get ahead of records that may be restored
  };
  options.on_damage = [&](const DamagedRange& d) {
    kLog.warn("the log is corrupt from={} to={} reason={}", d.from.v, d.to.v, d.reason);
    // Others may have joined since the snapshot.
    if (!std::exchange(has_damage, true)) always_alone = alone;
    // Other members can resend the log, so discard everything after a hole.
    if (!always_alone) stopped = behind_hole = true;
    if (d.to > indexed && (seems_whole || marked_end_ || d.from < options.durable)) note_loss(d);
  };
  options.writes_lost = !seems_whole;
  LogPosition applied = options.from;
  auto scan =
      scan_log(*files_, options, epochs_, [&](const protocol::RecordView& record) -> Result<void> {
        const LogPosition end = record.position + record.total_size;
        if (!behind_hole) kept_ms = record.store_timestamp_ms;
        if (internal_kind(record) == InternalRecord::kMembership) {
          auto body = GANTRY_TRY(raft::Membership::decode(record.body));
          // Ignore the membership of a group that a recovery has since replaced.
          const raft::Kinship kin =
              raft::kinship(result.memberships.all().front().membership, body);
          if (kin == raft::Kinship::kSame || kin == raft::Kinship::kNewer) {
            alone = alone && only_voter(body, member_uuid());
            result.memberships.add({record.position, end, std::move(body)});
          }
        }
        stopped = stopped || !(alone || end <= known_committed);
        if (stopped) return {};
        applied = end;
        last_store_time_ms_ = record.store_timestamp_ms;
        return listener_->apply(record);
      });
  if (!scan) return std::unexpected(scan.error());
  const LogPosition stored_end = std::max(options.durable, marked_end_.value_or(scan->end));
  if (scan->end < stored_end) note_loss({scan->end, stored_end, "its end is missing"});
  if (unaccepted) return loss_needs_consent(*files_, *unaccepted);
  result.loss = possible_loss(*scan);
  LogPosition end = scan->records_end;  // a trailing blank belongs to no term yet
  if (!always_alone && !scan->damaged.empty()) {
    end = scan->damaged.front().from;
    // After a power cut, a hole in unsynced bytes is not corruption.
    const LogPosition stored =
        seems_whole ? scan->records_end : std::min(options.durable, scan->records_end);
    if ((options_.recreates_files || hard_state_->state().standby) && end < stored) {
      GANTRY_TRY(truncated_tail_.save(*files_, end, scan->records_end, stored));
    }
  }
  const bool has_lost_writes = marked_end_ && scan->end < *marked_end_;
  if (marked_end_ && result.loss.empty()) {
    // Keep the mark valid, in case this start is interrupted.
    run_ = last_checkpoint()->run;
    mark_.set(end);
  }
  if (scan->garbage_behind_end || end < scan->end || has_lost_writes) {
    note_rare<"a start truncates the log">();
    kLog.warn("truncating the torn end of the log at={} reason={}", end.v,
              scan->end_reason.empty() ? "nothing complete after it" : scan->end_reason);
    GANTRY_TRY(files_->truncate(end));
    epochs_.truncate(end);
    result.memberships.truncate(end);
  }
  if (last_checkpoint() && end < last_checkpoint()->durable) {
    kLog.warn("the log ends at {} although {} was synced: {} bytes at its end are lost", end.v,
              last_checkpoint()->durable.v, last_checkpoint()->durable - end);
  }
  scan->end = end;
  end_ = written_ = end;
  applied_ = committed_ = stopped ? applied : end;
  durable_ = last_checkpoint() ? std::min(last_checkpoint()->durable, end) : LogPosition(0);
  if (flush_mode_ == FlushMode::kSync) {
    // Recovery may have read unsynced records. Sync them before they are served as committed.
    for (const auto& file : files_->files_in(durable_, end_)) GANTRY_TRY(file->sync());
    durable_ = end_;
  }
  const std::int64_t known_ms = last_checkpoint() ? last_checkpoint()->last_store_time_ms : 0;
  if (last_store_time_ms_ == 0) last_store_time_ms_ = known_ms;
  store_clock_.recovered(kept_ms.value_or(known_ms));
  open_readers();
  result.committed = applied_;
  result.memberships.commit(applied_);
  result.scan = std::move(*scan);
  return result;
}

Result<void> Log::start(LogDriver& driver) {
  // Reset the mark only after any possible loss has been saved in the hard state.
  mark_.begin(run_, written_);
  // The current file and one in reserve.
  while (files_->end() < files_->file_start(end_) + 2 * files_->file_bytes()) {
    if (auto extended = files_->extend(); !extended) {
      const bool usable = files_->end() > end_ + (64 << 10);
      if (extended.error().code != ErrorCode::kDiskFull || !usable) return extended;
      kLog.warn("no space for a reserve file: {}", extended.error().message);
      break;
    }
  }
  flusher_ = std::make_unique<Flusher>(
      loop_, clock_, [this](const Error& error) { die("sync of the log failed", error); });
  upkeep_ = loop_.make_worker("log-upkeep");
  flush_timer_ = loop_.every(options_.flush_interval, [this] { request_flush(); });
  driver_ = &driver;
  return {};
}

}  // namespace gantry::replog
