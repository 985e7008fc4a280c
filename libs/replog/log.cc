// SPDX-License-Identifier: Apache-2.0
#include "replog/log.h"

#include <fmt/core.h>

#include <algorithm>
#include <cassert>
#include <cstdlib>

#include "base/bytes.h"
#include "base/rare_branch.h"
#include "logging/log.h"
#include "protocol/command.h"

namespace gantry::replog {
namespace {

constexpr Logger kLog("replog");
// Consumers could never receive a larger message. The rest of a frame is for the response's header,
// the properties that a retry adds, and the conversion to gRPC.
constexpr auto kDeliverableBytesMax =
    static_cast<std::int64_t>(protocol::kFrameBytesMax) - (128 << 10);
constexpr std::string_view kNotAccepting = "leadership of the broker set is changing";

}  // namespace

Log::Log(runtime::Loop& loop, io::FileSystem& fs, LogOptions options, Clock& clock)
    : IterationHook(Phase::kAppend),
      loop_(loop),
      fs_(fs),
      options_(std::move(options)),
      clock_(clock),
      cache_(options_.tail_cache_bytes),
      flush_mode_(options_.flush_mode),
      store_clock_(clock) {}

Log::~Log() {
  lifetime_.end();
  flush_timer_.reset();
  flusher_.reset();
  upkeep_.reset();
  reader_.reset();
  loop_.unschedule(*this);
}

void Log::die(std::string_view what, const Error& error) const {
  const std::string words = fmt::format("{}, ending the process: {}", what, error.message);
  if (options_.fatal) options_.fatal(words);
  kLog.error("{}", words);
  std::_Exit(70);
}

// --- appending ---------------------------------------------------------------------------------

Result<void> Log::roll(AppendKind kind) {
  const LogPosition next = files_->file_start(end_) + files_->file_bytes();
  // A message may go into the next file only if a further file exists as the reserve.
  const LogPosition needed = next + (kind == AppendKind::kInternal ? 1 : 2) * files_->file_bytes();
  while (files_->end() < needed) GANTRY_TRY(files_->extend());
  const std::int64_t left = next - end_;
  char* blank = cache_.reserve(end_, protocol::kBlankHeaderBytes);
  store_be<std::uint32_t>(blank, static_cast<std::uint32_t>(left));
  store_be<std::uint32_t>(blank + 4, protocol::kBlankMagic);
  cache_.publish(protocol::kBlankHeaderBytes);
  end_ = next;
  return {};
}

[[gnu::always_inline]] inline Result<void> Log::admit(std::size_t size, std::int64_t ahead,
                                                      AppendKind kind) const {
  if (!leading_ || stopping_) {
    return make_error(ErrorCode::kUnavailable, "this member is not the leader of its broker set");
  }
  const auto bytes = static_cast<std::int64_t>(size);
  const bool is_new = kind == AppendKind::kMessage || kind == AppendKind::kInternal;
  std::int64_t bytes_max = is_new ? options_.record_bytes_max : options_.stored_bytes_max();
  if (kind == AppendKind::kMessage) bytes_max = std::min(bytes_max, kDeliverableBytesMax);
  if (bytes > bytes_max ||
      bytes + static_cast<std::int64_t>(protocol::kBlankHeaderBytes) > options_.file_bytes) {
    return make_error(ErrorCode::kInvalidArgument,
                      fmt::format("record of {} bytes, limit {}", size,
                                  std::min(bytes_max, options_.file_bytes - 8)));
  }
  if (kind != AppendKind::kInternal) {
    if (!accepting_) return make_error(ErrorCode::kUnavailable, std::string(kNotAccepting));
    if (disk_full_ && kind != AppendKind::kRelocated) {
      return make_error(ErrorCode::kDiskFull,
                        "the disk of the CommitLog is full" +
                            (disk_remedy_.empty() ? "" : ", because " + disk_remedy_));
    }
    if (end_ - committed_ + ahead > options_.uncommitted_bytes_max) {
      return make_error(ErrorCode::kBusy, "too many bytes wait for commit");
    }
  }
  return {};
}

Result<void> Log::ensure_capacity(std::size_t largest, std::size_t total, AppendKind kind) {
  const auto bytes = static_cast<std::int64_t>(total + protocol::kBlankHeaderBytes);
  if (bytes > options_.uncommitted_bytes_max) {
    return make_error(
        ErrorCode::kInvalidArgument,
        fmt::format("records of {} bytes in all, limit {}", total, options_.uncommitted_bytes_max));
  }
  GANTRY_TRY(admit(largest, bytes, kind));
  const std::int64_t file_bytes = files_->file_bytes();
  const LogPosition file_end = files_->file_start(end_) + file_bytes;
  if (end_ + bytes <= file_end) return {};
  // Blanks take at most half of the files that are filled. One more file is the reserve.
  const std::int64_t filled = bytes <= file_bytes ? 0 : 2 * bytes / file_bytes;
  while (files_->end() < file_end + (filled + 2) * file_bytes) GANTRY_TRY(files_->extend());
  return {};
}

Result<Reservation> Log::reserve(std::size_t size, AppendKind kind) {
  GANTRY_TRY(admit(size, 0, kind));
  if (!fits_file(size)) GANTRY_TRY(roll(kind));
  return Reservation{end_, size, cache_.reserve(end_, size)};
}

Reservation Log::reserve_admitted(std::size_t size) {
  if (!fits_file(size)) {
    const auto rolled = roll(AppendKind::kMessage);
    assert(rolled);  // ensure_capacity() has allocated the files
  }
  return {end_, size, cache_.reserve(end_, size)};
}

void Log::publish(const Reservation& reservation) {
  assert(leading_ && reservation.position == end_);
  cache_.publish(reservation.size);
  end_ = reservation.position + static_cast<std::int64_t>(reservation.size);
  ++stats_.records;
  stats_.bytes += reservation.size;
  loop_.schedule(*this);
}

Result<LogPosition> Log::append_internal(InternalRecord kind, std::string_view body) {
  protocol::RecordFields fields;
  fields.topic = kLogTopic;
  fields.flag = static_cast<std::int32_t>(kind);
  fields.sys_flag = protocol::sys_flag::kTransactionRollback;
  fields.body = body;
  fields.store_host = store_host_;
  fields.born_host = store_host_;
  auto place = GANTRY_TRY(reserve(protocol::encoded_size(fields), AppendKind::kInternal));
  fields.position = place.position;
  fields.store_timestamp_ms = store_time_ms();
  // After a restart, the store time continues from the last record. The wall clock distinguishes
  // two starts from the same copy of a store.
  fields.born_timestamp_ms =
      kind == InternalRecord::kTermStart ? clock_.wall_ms() : fields.store_timestamp_ms;
  protocol::encode_record(fields, place.data);
  publish(place, protocol::view_of(fields, place.data));
  return place.position;
}

void Log::append_command(std::string body, Done done) {
  if (leading_ && !accepting_) {
    done(make_error(ErrorCode::kUnavailable, std::string(kNotAccepting)));
    return;
  }
  if (auto appended = append_internal(InternalRecord::kCommand, body); !appended) {
    done(std::unexpected(appended.error()));
    return;
  }
  commands_.add(end_, std::move(done));
}

Result<raft::MembershipLog::Entry> Log::append_membership(const raft::Membership& membership) {
  const auto position =
      GANTRY_TRY(append_internal(InternalRecord::kMembership, membership.encode()));
  flush_to_ = end_;
  return raft::MembershipLog::Entry{position, end_, membership};
}

Result<Log::TermBegin> Log::begin_term(Term term, const protocol::RecordHost& store_host,
                                       LogPosition apache_from) {
  store_host_ = store_host;
  leading_ = true;
  accepting_ = false;
  store_clock_.begin_term();
  TermStart start;
  start.term = term;
  start.leader_uuid = member_uuid();
  start.flush_mode = flush_mode_ = options_.flush_mode;
  start.start = end_;
  start.apache_from = apache_from;
  const LogPosition begin = end_;
  const auto position = append_internal(InternalRecord::kTermStart, start.encode());
  if (!position) {
    leading_ = false;
    return std::unexpected(position.error());
  }
  for (const Epoch& epoch : epochs_of(start, *position)) epochs_.add(epoch);
  kLog.info("term {} begins at {}", term.v, begin.v);
  return TermBegin{begin, end_};
}

void Log::end_term(const Error& why) {
  if (!leading_) return;
  leading_ = accepting_ = false;
  uncommitted_.clear();
  fail_commands(why);
}

void Log::fail_commands(const Error& error) {
  while (!commands_.empty()) commands_.take()(std::unexpected(error));
}

// --- writing and committing --------------------------------------------------------------------

void Log::on_iteration_end() {
  if (leading_ && written_ < end_) uncommitted_.add(end_, clock_.steady_us());
  write_pending();
  if (driver_ != nullptr) driver_->on_written(written_);
  // A follower can learn that records are committed before it has written them.
  if (applied_ < std::min(committed_, written_)) apply_committed();
}

void Log::write_pending() {
  while (written_ < end_) {
    const LogPosition file_end = files_->file_start(written_) + files_->file_bytes();
    const LogPosition to = std::min(end_, file_end);
    slices_.clear();
    cache_.collect(written_, to, slices_);
    if (to == end_ && flush_mode_ == FlushMode::kSync) {
      const std::int64_t zeros = zero_ahead_.due(to, to - written_, file_end);
      if (zeros > 0) zero_ahead_.add(to, zeros, slices_);
    }
    if (const auto done = files_->write(written_, slices_); !done) {
      die("writing the log failed", done.error());
    }
    ++stats_.writes;
    written_ = to;
    mark_.set(written_);
  }
  if (flush_due()) request_flush();
  if (files_->end() - written_ < files_->file_bytes() + files_->file_bytes() / 2)
    prepare_next_file();
}

// Allocates the file after the reserve in advance. That blocks, so it runs off the shard.
void Log::prepare_next_file() {
  if (extending_ || !upkeep_ || disk_full_) return;
  extending_ = true;
  upkeep_->post([this, owner = lifetime_.watch(), next = files_->next_file()]() mutable {
    auto made = next.make();
    loop_.post(owner.guard([this, next = std::move(next), made = std::move(made)]() mutable {
      extending_ = false;
      if (made) {
        files_->adopt(std::move(next));
        return;
      }
      if (made.error().code == ErrorCode::kConflict) return;
      static RateLimit limit(10000);
      kLog.warn(limit, "allocating the next log file failed: {}", made.error().message);
    }));
  });
}

void Log::request_flush() {
  if (!flusher_ || sync_asked_ >= written_ || durable_ >= written_ || !flusher_->ready()) return;
  sync_asked_ = written_;
  flusher_->start(files_->files_in(durable_, written_),
                  [this, target = written_, truncations = truncations_](std::int64_t us) {
                    stats_.syncs.add(us);
                    on_durable(target, truncations);
                  });
}

void Log::flush() { request_flush(); }

bool Log::flush_due() const {
  return durable_ < written_ && (flush_mode_ == FlushMode::kSync || durable_ < flush_to_);
}

void Log::run_sync(const SyncWork& work) {
  if (const auto synced = SyncHandles().sync(work.files); !synced) {
    die("sync of the log failed", synced.error());
  }
}

std::int64_t Log::sync_running_us() const { return flusher_ ? flusher_->running_us() : 0; }

void Log::on_durable(LogPosition position, std::uint64_t truncations) {
  // Syncs can finish out of order. Each covers everything that was written before it started.
  if (truncations == truncations_) durable_ = std::max(durable_, position);
  assert(durable_ <= written_ && written_ <= end_);
  if (flush_due()) request_flush();
  if (driver_ != nullptr) driver_->on_durable(durable_);
}

// --- applying ----------------------------------------------------------------------------------

void Log::commit_to(LogPosition position) {
  assert(position <= end_);
  committed_ = std::max(committed_, position);
  apply_committed();
}

// Applies only written records, so that readers never see what a process crash could lose.
void Log::apply_committed() {
  if (applying_) return;
  const LogPosition before = applied_;
  applying_ = true;
  const LogPosition to = std::min(committed_, written_);
  if (!apply_from_memory(to)) apply_from_files(to);
  applying_ = false;
  if (applied_ == before) return;
  if (!uncommitted_.empty()) count_commits();
  listener_->on_committed(applied_);
  if (driver_ != nullptr) driver_->on_applied(applied_);
  cache_.evict(std::min(applied_, written_));
}

void Log::limit_tail_cache(std::size_t bytes_max) {
  cache_.set_bytes_max(bytes_max);
  cache_.evict(std::min(applied_, written_));
}

void Log::count_commits() {
  const std::int64_t now_us = clock_.steady_us();
  while (uncommitted_.ready(applied_)) stats_.commits.add(now_us - uncommitted_.take());
}

void Log::apply_one(const protocol::RecordView& record) {
  // Records are applied once and in order, and only if they are committed and written.
  assert(record.position >= applied_);
  assert(record.position < committed_ && record.position < written_);
  if (const auto applied = listener_->apply(record); !applied) {
    die(fmt::format("applying the record at {} failed", record.position.v), applied.error());
  }
  applied_ = record.position + record.total_size;
  last_store_time_ms_ = record.store_timestamp_ms;
  while (commands_.ready(applied_)) commands_.take()({});
}

// Returns false if the next record is not in memory.
bool Log::apply_from_memory(LogPosition to) {
  while (applied_ < to) {
    if (const auto run = known_.take_plain(applied_, to);
        !run.empty() && listener_->apply_plain(run)) {
      applied_ = run.back().end();
      last_store_time_ms_ = run.back().stamp.store_timestamp_ms;
      continue;
    }
    if (const auto record = known_.take_view(applied_)) {
      apply_one(*record);
      continue;
    }
    const std::string_view bytes = cache_.at(applied_);
    if (bytes.empty()) return false;
    if (bytes.size() >= protocol::kBlankHeaderBytes &&
        load_be<std::uint32_t>(bytes.data() + 4) == protocol::kBlankMagic) {
      applied_ = files_->file_start(applied_) + files_->file_bytes();
      continue;
    }
    note_rare<"a record is decoded in order to apply it">();
    const auto record = protocol::decode_record(bytes);
    if (!record) die("a committed record does not decode", record.error());
    apply_one(*record);
  }
  return true;
}

// Used after a restart or a long lag. Applies a limited amount per loop iteration, so that the
// shard stays responsive.
void Log::apply_from_files(LogPosition to) {
  constexpr std::int64_t kBytesPerIteration = 4 << 20;
  const LogPosition before = applied_;
  const LogPosition enough = applied_ + kBytesPerIteration;
  ScanOptions options;
  options.from = applied_;
  options.to = std::min(to, enough + options_.stored_bytes_max());
  options.record_bytes_max = options_.stored_bytes_max();
  options.resynchronise = false;
  EpochTable epochs = epochs_;
  const auto scan =
      scan_log(*files_, options, epochs, [&](const protocol::RecordView& record) -> Result<void> {
        if (record.position >= enough) {
          return make_error(ErrorCode::kBusy, "enough for this turn");
        }
        apply_one(record);
        return {};
      });
  if (!scan && scan.error().code != ErrorCode::kBusy) die("reading the log failed", scan.error());
  if (scan && scan->end > applied_) applied_ = scan->end;  // skips a blank
  if (applied_ == before) {
    die("a committed record is corrupt",
        {ErrorCode::kCorrupt,
         fmt::format("at {}: {}", applied_.v, scan ? scan->end_reason : scan.error().message)});
  }
  if (applied_ >= to || apply_posted_) return;
  apply_posted_ = true;
  loop_.post(lifetime_.guard([this] {
    apply_posted_ = false;
    apply_committed();
  }));
}

// --- upkeep ------------------------------------------------------------------------------------

Checkpoint Log::make_checkpoint(LogPosition queues_applied, LogPosition index_applied,
                                LogPosition index_from, bool clean) const {
  Checkpoint c;
  c.durable = durable_;
  c.queues_applied = std::min(queues_applied, durable_);
  c.index_applied = std::min(index_applied, durable_);
  c.index_from = index_from;
  c.boot_id = fs_.boot_id();
  c.run = run_;
  c.clean = clean;
  c.async_flush = flush_mode_ == FlushMode::kAsync;
  c.committed = std::min(applied_, durable_);
  assert(!clean || durable_ == written_);
  c.last_store_time_ms = last_store_time_ms_;
  c.truncations = checkpoint_->truncations();
  return c;
}

// At the last close, the kernel frees a file's blocks and cached pages, which can take long.
void Log::close_deleted(const Flusher::Files& still_open) {
  if (!flusher_) return;
  flusher_->release(still_open, [this](Flusher::Files files) {
    upkeep_->post([files = std::move(files)]() mutable { files.clear(); });
  });
}

Result<std::int64_t> Log::trim(LogPosition position) {
  auto open = files_->files_in(files_->begin(), position);
  auto freed = files_->remove_before(std::min(position, applied_));
  if (freed && *freed > 0) {
    runs_->close_files();
    open.resize(static_cast<std::size_t>(*freed / files_->file_bytes()));
    close_deleted(open);
    reader_->forget_below(files_->begin());
    epochs_.trim(files_->begin());
    if (driver_ != nullptr) driver_->on_trimmed(files_->begin());
  }
  return freed;
}

Result<void> Log::stop() {
  if (!flusher_ || stopping_) return {};
  stopping_ = true;
  flush_timer_.reset();
  write_pending();
  if (driver_ != nullptr) driver_->on_written(written_);
  flusher_.reset();  // waits for the syncs in flight
  upkeep_.reset();
  for (const auto& file : files_->files_in(durable_, written_)) {
    if (auto synced = file->sync(); !synced) die("sync of the log failed", synced.error());
  }
  durable_ = written_;
  if (driver_ != nullptr) driver_->on_durable(durable_);
  leading_ = false;
  fail_commands({ErrorCode::kUnavailable, "the broker is stopping"});
  return {};
}

Log::Stats Log::stats() const { return stats_; }

}  // namespace gantry::replog
