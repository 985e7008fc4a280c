// SPDX-License-Identifier: Apache-2.0
#include "storage/checkpoints.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "logging/log.h"

namespace gantry::storage {
namespace {

constexpr Logger kLog("storage");
constexpr std::chrono::milliseconds kCheckpointPeriod{5000};
// Encoding the state for periodic checkpoints takes at most 1/kEncodingShare of the shard's time.
constexpr std::int64_t kEncodingShare = 50;
constexpr std::size_t kSnapshotPieceBytes = 64U << 10;  // handed to the upkeep thread at a time

void warn(const Error& error) {
  static RateLimit limit(30000);
  kLog.warn(limit, "checkpoint failed: {}", error.message);
}

}  // namespace

// The data of one checkpoint: gathered on the shard, written by the upkeep thread.
struct Checkpoints::Work {
  LogPosition position;
  LogPosition trim;  // known to the snapshot, so that a start can tell deleted files from lost ones
  std::optional<state::SnapshotDraft> snapshot;  // nullopt if the newest snapshot is current
  index::QueueStore::SyncWork queues, timers, dedup;
  replog::Log::SyncWork log;
  replog::Checkpoint record;
};

// The part of a checkpoint that stays on the shard.
struct Checkpoints::Draft {
  std::shared_ptr<Work> work = std::make_shared<Work>();
  std::optional<state::StateEncoder> encoder;
  std::string encoded;  // not in work->snapshot yet
  std::int64_t encoding_us = 0;
  Result<void> status;
};

Checkpoints::Checkpoints(Parts& parts) : parts_(parts) { parts.state.add_listener(this); }

Checkpoints::~Checkpoints() {
  lifetime_.end();
  upkeep_.reset();
  parts_.state.remove_listener(this);
}

void Checkpoints::start() {
  upkeep_ = parts_.loop.make_worker("upkeep");
  timer_ = parts_.loop.every(kCheckpointPeriod, [this] {
    if (parts_.clock.steady_us() >= next_timed_us_) take();
  });
}

// Records that are applied after this call do not affect this checkpoint.
void Checkpoints::fix_position(Draft& draft) {
  Work& work = *draft.work;
  work.position = parts_.log->committed();
  work.trim = trim_wanted_;
  parts_.state.advance(work.position);
  const auto newest = parts_.snapshots.durable_position();
  if (newest && *newest >= work.position) return;
  work.snapshot = parts_.snapshots.draft(work.position);
  draft.encoder.emplace(parts_.state, parts_.state.applied());
}

// Call after the consume queues have been written.
Result<void> Checkpoints::gather_rest(Work& work, bool clean) {
  // Finish the writes that can fail first, because each store hands out its sync work only once.
  GANTRY_TRY(parts_.timers.write_back());
  work.dedup = GANTRY_TRY(parts_.dedup.files().begin_sync());
  work.timers = GANTRY_TRY(parts_.timers.begin_sync());
  if (!clean) work.queues = parts_.queues.take_sync();  // take_last() has taken them already
  replog::Log& log = *parts_.log;
  work.log = log.begin_sync();
  work.record = log.make_checkpoint(work.queues.up_to, parts_.index.durable_up_to(work.position),
                                    parts_.index.begins_at(), clean);
  return {};
}

bool Checkpoints::gather(Draft& draft, WorkBudget& budget) {
  const auto gathered = parts_.queues.gather_sync(budget);
  if (gathered && !*gathered) return false;
  draft.status = gathered ? gather_rest(*draft.work, false) : std::unexpected(gathered.error());
  return true;
}

bool Checkpoints::encode_state(Draft& draft, WorkBudget& budget) {
  if (!draft.status || !draft.encoder) return true;
  const std::int64_t began_us = parts_.clock.steady_us();
  const bool is_complete =
      draft.encoder->encode(budget, [&](std::string_view bytes) { draft.encoded.append(bytes); });
  draft.encoding_us += parts_.clock.steady_us() - began_us;
  if (is_complete) {
    next_timed_us_ = began_us + (kEncodingShare - 1) * draft.encoding_us;
  } else if (draft.encoded.size() >= kSnapshotPieceBytes) {
    upkeep_->post([work = draft.work, piece = std::exchange(draft.encoded, {})] {
      work->snapshot->append(piece);
    });
  }
  return is_complete;
}

// Syncs the log first, so that no other file is ahead of it after a power cut. Then come the
// derived files, the snapshot, and the checkpoint that relies on all of them.
Result<void> Checkpoints::run(Work& work) {
  replog::Log& log = *parts_.log;
  log.run_sync(work.log);
  // A failed sync cannot be retried: the next one would succeed without the lost pages.
  for (const auto* queues : {&work.queues, &work.timers, &work.dedup}) {
    if (const auto synced = queues->run(parts_.files); !synced) {
      log.die("sync of the consume queues failed", synced.error());
    }
  }
  if (work.snapshot) GANTRY_TRY(parts_.snapshots.save(*std::move(work.snapshot)));
  GANTRY_TRY(log.save_checkpoint(work.record));
  parts_.files.refill_space_reserve(store_directory_);
  return {};
}

void Checkpoints::take() {
  if (std::exchange(running_, true)) {
    again_ = true;
    return;
  }
  const auto draft = std::make_shared<Draft>();
  const auto prepare = [this, draft](WorkBudget& budget) {
    if (!parts_.queues.prepare_sync(budget)) return false;
    fix_position(*draft);
    return true;
  };
  gathering_.start({prepare, [this, draft](WorkBudget& budget) { return gather(*draft, budget); },
                    [this, draft](WorkBudget& budget) { return encode_state(*draft, budget); }},
                   [this, draft] { hand_over(*draft); });
}

// Passes the checkpoint to the upkeep thread.
void Checkpoints::hand_over(Draft& draft) {
  if (!draft.status) {
    running_ = false;
    return warn(draft.status.error());
  }
  upkeep_->post([this, owner = lifetime_.watch(), abandoned = abandoned_, work = draft.work,
                 rest = std::move(draft.encoded)] {
    if (work->snapshot) work->snapshot->append(rest);
    auto done = run(*work);
    // Free the paths on this thread. With many queues, that would delay the shard.
    const LogPosition up_to = work->queues.up_to;
    work->queues = {};
    work->queues.up_to = up_to;
    work->snapshot.reset();
    parts_.loop.post(owner.guard([this, abandoned, work, done = std::move(done)] {
      if (!upkeep_ || abandoned != abandoned_) {
        running_ = false;
        return;
      }
      if (!done) {
        warn(done.error());
        return end();
      }
      parts_.queues.complete_sync(work->queues);
      parts_.timers.relax();
      if (std::min(work->trim, work->position) <= work->record.durable)
        return trim_files(work->trim);
      // A crash truncates the queues to the checkpoint, and the log must supply the rest. So the
      // trim needs a checkpoint that covers it, and that needs a flush.
      parts_.log->flush();
      again_ = true;
      end();
    }));
  });
}

void Checkpoints::end() {
  running_ = false;
  if (std::exchange(again_, false)) take();
}

void Checkpoints::finish_trim() {
  again_ = false;
  trimming_.finish();
}

Result<void> Checkpoints::take_last() {
  timer_.reset();
  gathering_.stop();
  upkeep_.reset();  // waits for a running checkpoint
  Draft draft;
  Work& work = *draft.work;
  work.queues = GANTRY_TRY(parts_.queues.begin_sync());
  fix_position(draft);
  GANTRY_TRY(gather_rest(work, true));
  if (work.snapshot)
    parts_.state.write_snapshot([&](std::string_view bytes) { work.snapshot->append(bytes); });
  GANTRY_TRY(run(work));
  if (const auto saved = parts_.queues.save_bounds(parts_.log->begin(), work.queues.up_to);
      !saved) {
    kLog.warn("the next start will read all queue files: {}", saved.error().message);
  }
  return {};
}

void Checkpoints::abandon() {
  if (gathering_.is_running() || trimming_.is_running()) running_ = false;
  gathering_.stop();
  trimming_.stop();
  upkeep_.reset();
  upkeep_ = parts_.loop.make_worker("upkeep");
  ++abandoned_;
  trim_wanted_ = LogPosition(0);
}

void Checkpoints::on_trim(LogPosition position) {
  trim_wanted_ = std::max(trim_wanted_, position);
  // Log files are deleted only after a snapshot at or above the position is durable, so take a
  // checkpoint.
  if (!upkeep_) return;
  parts_.loop.post(lifetime_.guard([this] {
    if (upkeep_) take();
  }));
}

// Deletes the trimmed log files, and then ends the checkpoint.
void Checkpoints::trim_files(LogPosition wanted) {
  const replog::Log& log = *parts_.log;
  // Log::trim() keeps the last two files.
  const LogPosition limit =
      std::min({wanted, parts_.snapshots.durable_position().value_or(LogPosition(0)),
                log.committed(), log.files_end() - 2 * log.file_bytes()});
  if (limit < log.begin() + log.file_bytes()) return end();
  const auto trim = std::make_shared<index::QueueStore::Trim>(log.files().file_start(limit));
  const auto prepare = [this, trim](WorkBudget& budget) {
    return parts_.queues.prepare_trim(*trim, budget);
  };
  const auto finish = [this, trim, is_log_trimmed = false](WorkBudget& budget) mutable {
    if (!std::exchange(is_log_trimmed, true) && !trim_log(trim->log_begin)) return true;
    trim->log_begin = parts_.log->begin();
    return parts_.queues.finish_trim(*trim, budget);
  };
  trimming_.start({prepare, finish}, [this, trim] {
    if (!trim->first_error)
      kLog.warn("trimming consume queues failed: {}", trim->first_error.error().message);
    end();
  });
}

// Returns whether files were deleted.
bool Checkpoints::trim_log(LogPosition begin) {
  replog::Log& log = *parts_.log;
  const LogPosition before = log.begin();
  const auto freed = log.trim(begin);
  if (!freed) {
    kLog.warn("deleting log files failed: {}", freed.error().message);
    return false;
  }
  if (log.begin() == before) return false;
  kLog.info("log files deleted begin={} freed_bytes={}", log.begin().v, *freed);
  if (const auto trimmed = parts_.dedup.files().trim(log.begin()); !trimmed) {
    kLog.warn("trimming the deduplication index failed: {}", trimmed.error().message);
  }
  if (const auto trimmed = parts_.timers.trim(log.begin()); !trimmed) {
    kLog.warn("trimming the index of timers failed: {}", trimmed.error().message);
  }
  if (index::KeyIndex* index = parts_.index.index()) index->trim(log.begin());
  return true;
}

// Uses the newest snapshot on disk, which covers all deleted log files. Encoding the state takes
// the shard's time, so that is done only if this snapshot cannot be read.
void Checkpoints::provide_snapshot(LogPosition at_least,
                                   replog::ReplicaListener::SnapshotDone done) {
  upkeep_->post([this, owner = lifetime_.watch(), at_least, done = std::move(done)]() mutable {
    replog::SnapshotImagePtr image;
    if (auto found = parts_.snapshots.read(); found && found->newest) {
      image = replog::make_snapshot_image(found->newest->position, std::move(found->newest->body));
    }
    parts_.loop.post(
        owner.guard([this, at_least, image = std::move(image), done = std::move(done)]() mutable {
          if (image != nullptr && image->id.position >= at_least) return done(std::move(image));
          const LogPosition committed = parts_.log->committed();
          kLog.warn("no state snapshot on the disk can be sent: encoding the state of {} anew",
                    committed.v);
          parts_.state.advance(committed);
          auto encoded = parts_.spool_state();
          if (!encoded) return done(std::unexpected(encoded.error()));
          done(replog::make_snapshot_image(parts_.state.applied(), *std::move(encoded)));
        }));
  });
}

}  // namespace gantry::storage
