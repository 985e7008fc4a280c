// SPDX-License-Identifier: Apache-2.0
// The CommitLog of one member. It only stores bytes: the Replica decides who may append, what is
// committed and what is truncated. On the leader, a record takes these steps:
//
//  1. The caller calls reserve(), encodes the record in place, and calls publish().
//  2. The log writes it at the end of the loop iteration.
//  3. A worker thread syncs it. Under ASYNC_FLUSH, this can happen later.
//  4. The LogDriver commits it with commit_to().
//  5. The LogListener applies it.
//
// On a follower, accept() replaces step 1. Readers never see uncommitted records. Shard only.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/lifetime.h"
#include "base/result.h"
#include "base/types.h"
#include "io/file_system.h"
#include "protocol/record.h"
#include "raft/epoch_table.h"
#include "raft/membership.h"
#include "replog/checkpoint.h"
#include "replog/command_log.h"
#include "replog/commit_queue.h"
#include "replog/durations.h"
#include "replog/flush_mode.h"
#include "replog/flusher.h"
#include "replog/hard_state.h"
#include "replog/internal_topic.h"
#include "replog/known_records.h"
#include "replog/log_files.h"
#include "replog/log_range.h"
#include "replog/log_reader.h"
#include "replog/record_ranges.h"
#include "replog/recovery_scan.h"
#include "replog/run_reader.h"
#include "replog/store_clock.h"
#include "replog/tail_cache.h"
#include "replog/truncated_tail.h"
#include "replog/write_mark.h"
#include "replog/zero_ahead.h"
#include "runtime/loop.h"

namespace gantry::replog {

class LogRepair;

// Applies committed records to the queues, the index and the state. It outlives the log.
class LogListener {
 public:
  virtual ~LogListener() = default;
  // Receives each committed record once, in order, also during recovery. `record` is valid only
  // during the call. Returning an error ends the process.
  virtual Result<void> apply(const protocol::RecordView& record) = 0;
  // Applies adjacent plain messages without decoding them. It must not append to the log. If it
  // returns false, it has done nothing, and gets the messages through apply().
  virtual bool apply_plain(std::span<const PlainMessage> /*messages*/) { return false; }
  // After a batch of apply(): everything below `committed` is committed and applied.
  virtual void on_committed(LogPosition committed) = 0;
};

// Receives the log's write and sync progress, and decides what to commit. A driver must own or
// outlive the log.
class LogDriver {
 public:
  virtual ~LogDriver() = default;
  virtual void on_written(LogPosition written) = 0;
  virtual void on_durable(LogPosition durable) = 0;
  // All records below `applied` are visible to readers.
  virtual void on_applied(LogPosition applied) = 0;
  // Retention has deleted the log below `begin`.
  virtual void on_trimmed(LogPosition begin) = 0;
};

struct LogOptions {
  std::string commit_log_directory;
  std::string raft_directory;  // holds the hard state file and the checkpoint file
  std::int64_t file_bytes = 1LL << 30;
  // Applies while this member leads. A follower uses its leader's mode.
  FlushMode flush_mode = FlushMode::kAsync;
  std::chrono::milliseconds flush_interval{500};  // time between syncs under ASYNC_FLUSH
  std::size_t tail_cache_bytes = 128U << 20;
  std::size_t block_cache_bytes = 16U << 20;
  std::int64_t uncommitted_bytes_max = 64 << 20;
  std::int64_t record_bytes_max = 8 << 20;  // limits only new records
  // The size limit for existing records. It can exceed record_bytes_max, because a record may have
  // been written under a higher limit, here or on another leader.
  std::int64_t stored_bytes_max() const {
    return std::max<std::int64_t>(record_bytes_max, 17 << 20);
  }
  // If true, open() fills short and missing log files with zeros, so that they can be repaired.
  bool recreates_files = false;
  // A sole voter refuses to start if it has lost records. The administrator can allow the start by
  // accepting the loss of records up to this position.
  LogPosition accepted_loss_end{INT64_MAX};
  std::string new_member_uuid = make_member_uuid();  // used only if the store is new
  // Ends the process after a failed write or sync, or a record that cannot be applied. It must not
  // return. The default logs the message and exits with status 70.
  std::function<void(const std::string&)> fatal;
};

// The result of recover(). Records up to `committed` have been applied.
struct RecoveredLog {
  ScanResult scan;
  LogPosition committed;
  raft::MembershipLog memberships;
  // Explains why acknowledged bytes may be missing from the log. Empty if no loss is possible.
  std::string loss;
};

enum class AppendKind : std::uint8_t {
  kMessage,
  // A copy of a stored message. It is allowed to exceed record_bytes_max.
  kStoredAgain,
  // A record that is copied so that its old file can be deleted. Allowed even if the disk is full.
  kRelocated,
  // A record that the broker writes for its own use, such as a command. On a full disk, it is
  // allowed to use a log file that is kept in reserve.
  kInternal,
};

struct Reservation {
  LogPosition position;
  std::size_t size = 0;
  char* data = nullptr;
};

// Code that only reads takes a `const Log&`. Code that appends messages takes a LogAppender.
class Log final : public CommandLog, private runtime::IterationHook {
 public:
  Log(runtime::Loop& loop, io::FileSystem& fs, LogOptions options, Clock& clock);
  ~Log() override;

  // --- start, in this order ---------------------------------------------------------------------
  // Opens files, hard state and checkpoint.
  Result<void> open();
  bool created() const { return created_; }  // true if open() found no Gantry files
  const std::optional<Checkpoint>& last_checkpoint() const { return checkpoint_->value(); }
  // Deletes the file that tells crash recovery how far the log was written. A clean stop calls this
  // after saving the checkpoint.
  void remove_write_mark() { mark_.remove(fs_); }
  TruncatedTail& truncated_tail() { return truncated_tail_; }
  // Verifies the log, starting at `from`, and replays the committed records to `listener`. `epochs`
  // and `membership` are the values before the replay.
  //  - Records below `known_committed` count as committed.
  //  - So do records that this member wrote as the only voter.
  //  - A partly written last record is truncated.
  //  - A member with peers also truncates the log at a corrupt record.
  //  - Corruption below `indexed` does not prevent the start: those records are already applied.
  Result<RecoveredLog> recover(LogPosition from, EpochTable epochs,
                               raft::MembershipLog::Entry membership, LogPosition known_committed,
                               LogListener& listener, LogPosition indexed = LogPosition(0));
  // Allocates files for appends and starts the threads. `driver` is notified from now on.
  Result<void> start(LogDriver& driver);

  // --- appending (leader) -----------------------------------------------------------------------
  bool leading() const { return leading_; }
  // Reserves space for one record at the end of the log; encode it there, then call publish().
  // Fails with kDiskFull, kBusy (too many uncommitted bytes), kUnavailable (not leading, or
  // stopping) or kInvalidArgument (the record is too large).
  Result<Reservation> reserve(std::size_t size, AppendKind kind = AppendKind::kMessage);
  // Checks that reserve() would now accept a batch of `total` bytes. `largest` is the size of the
  // batch's largest record.
  Result<void> ensure_capacity(std::size_t largest, std::size_t total,
                               AppendKind kind = AppendKind::kMessage);
  // Like reserve(), for a record of a batch that has just passed ensure_capacity().
  Reservation reserve_admitted(std::size_t size);
  void publish(const Reservation& reservation);
  // The same, with the record's RecordView or PlainMessage, which saves decoding it later.
  void publish(const Reservation& reservation, const auto& known) {
    known_.add(known);
    publish(reservation);
  }
  std::int64_t store_time_ms() const { return store_clock_.now_ms(); }
  // The clock for the store times of new records. Record any jump of this clock in the log first
  // (see storage::StoreTime), or the ages of earlier records will be wrong.
  StoreClock& store_clock() { return store_clock_; }
  const StoreClock& store_clock() const { return store_clock_; }
  void append_command(std::string body, Done done) override;
  const protocol::RecordHost& store_host() const { return store_host_; }

  // --- replication ------------------------------------------------------------------------------
  // Returns the end of the last record that ends in (from, from + bytes_max], or of the first
  // record if that is longer. Padding at the end of a file counts as part of the next record.
  // Returns nullopt if the range is not in the tail cache.
  std::optional<LogPosition> bound_in_memory(LogPosition from, std::int64_t bytes_max) const;
  // Collects the cached bytes [from, to) for replication. End-of-file padding is cut to its 8-byte
  // header. The slices are valid until the next call.
  void collect(LogPosition from, LogPosition to, std::vector<io::Slice>& out) const;
  HardStateFile& hard_state() { return *hard_state_; }
  const LogFiles& files() const { return *files_; }
  runtime::Loop& loop() { return loop_; }
  [[noreturn]] void die(std::string_view what, const Error& error) const;

  // --- positions --------------------------------------------------------------------------------
  LogPosition begin() const { return files_->begin(); }
  LogPosition files_end() const { return files_->end(); }
  LogPosition end() const { return end_; }  // includes records that are not written yet
  LogPosition written() const { return written_; }
  LogPosition durable() const { return durable_; }
  LogPosition committed() const { return applied_; }  // committed and applied here
  Term term() const { return hard_state_->state().term; }
  const std::string& member_uuid() const { return hard_state_->state().member_uuid; }
  const EpochTable& epochs() const { return epochs_; }
  FlushMode flush_mode() const { return flush_mode_; }
  std::int64_t file_bytes() const { return options_.file_bytes; }
  // The store time of the last committed record.
  std::int64_t last_store_time_ms() const { return last_store_time_ms_; }
  bool disk_full() const { return disk_full_; }
  // Set by retention when the disk is fuller than allowed: messages are refused with kDiskFull.
  void set_disk_full(bool full, std::string remedy = {}) {
    disk_full_ = full;
    disk_remedy_ = std::move(remedy);
  }
  // Whether written bytes are about to be synced automatically. Only true under SYNC_FLUSH.
  bool sync_follows() const {
    return flusher_ != nullptr && flush_mode_ == FlushMode::kSync && durable_ < written_;
  }
  // How long the current sync has been running; 0 if there is none.
  std::int64_t sync_running_us() const;

  // --- reading ----------------------------------------------------------------------------------
  // Reads and verifies a committed record. The view is valid until the next call into the log.
  // Fails with kNotFound if it is trimmed or uncommitted, and with kCorrupt on a bad checksum. Sets
  // *would_block if the record is not in memory or is being repaired: fetch() it and ask again.
  Result<protocol::RecordView> read_record(LogPosition position, std::size_t size,
                                           bool* would_block) const;
  // Like read_record(), but for reading consecutive records. Reads ahead no further than `run_end`.
  Result<protocol::RecordView> read_in_run(Run record, LogPosition run_end,
                                           bool* would_block) const;
  // Adds a committed record to `ranges`. A record that has left the tail cache will be copied from
  // its file if `is_in_run`, and otherwise from the block cache. If this returns false, discard
  // `ranges` and use read_record().
  bool locate(Run record, bool is_in_run, RecordRanges& ranges) const;
  // Loads a record that will be read soon into the CPU cache. Does no disk I/O.
  void prefetch(LogPosition position, std::size_t size) const;
  // A range that a reader must fetch(), because it is not in memory.
  struct Missing {
    LogPosition position;
    std::size_t size = 0;
    auto operator<=>(const Missing&) const = default;
  };
  // Reads a record whose size is unknown. If the bytes are not in memory or are being repaired,
  // sets `missing` to the range to fetch() and fails with kBusy.
  Result<protocol::RecordView> find_record(LogPosition position,
                                           std::optional<Missing>* missing) const;
  // Reads a record's store time without verifying the record. Returns nullopt if there is no
  // record. If the bytes are not in memory, sets `missing` and returns nullopt.
  std::optional<std::int64_t> find_store_time_ms(LogPosition position,
                                                 std::optional<Missing>* missing) const;
  void fetch(LogPosition position, std::size_t size, LogReader::Retry retry) const;
  void fetch(RunsToFetch runs, LogReader::Retry retry) const;
  // Runs `work` on the thread for blocking disk reads, and afterwards `then` on the log's shard.
  void run_cold(std::move_only_function<void()> work, LogReader::Retry then) const {
    reader_->run_cold(std::move(work), std::move(then));
  }
  // Like find_record(), but waits for the disk. For tools and tests.
  Result<std::string> read_record_blocking(LogPosition position) const;
  // Reads raw bytes from the files. It blocks, so only start-up and maintenance use it.
  Result<std::size_t> peek(LogPosition position, std::span<char> out) const;
  Result<ScanResult> scan(
      const ScanOptions& options, EpochTable& epochs,
      const std::function<Result<void>(const protocol::RecordView&)>& on_record) const;
  bool in_memory(LogPosition position) const;

  // --- repairs ----------------------------------------------------------------------------------
  // `repair` is notified of failed reads. It may be null.
  void set_repair(LogRepair* repair) { repair_ = repair; }
  // Drops [from, to) from the caches, so that the next read of it goes to the file.
  void forget_cached(LogPosition from, LogPosition to) const;
  // Adds a file of zeros before begin(), in place of one that was lost. Blocks.
  Result<void> prepend_file() { return files_->prepend(); }

  // --- upkeep -----------------------------------------------------------------------------------
  void flush();  // asks for a sync of what is written
  // The files to sync. begin_sync() lists them on the shard; run_sync() syncs them on any thread.
  struct SyncWork {
    std::vector<std::shared_ptr<io::File>> files;
  };
  SyncWork begin_sync() const { return {files_->files_in(durable_, written_)}; }
  void run_sync(const SyncWork& work);
  // Builds a checkpoint in which no position exceeds durable().
  Checkpoint make_checkpoint(LogPosition queues_applied, LogPosition index_applied,
                             LogPosition index_from, bool clean) const;
  // The checkpoint is durable on return. Any thread may call this, but only one at a time.
  Result<void> save_checkpoint(const Checkpoint& checkpoint) {
    return checkpoint_->save(checkpoint);
  }
  // Deletes the log files that lie entirely below `position`.
  Result<std::int64_t> trim(LogPosition position);
  // Writes and syncs all records, and notifies the driver. It blocks. Afterwards the log is
  // read-only.
  Result<void> stop();

  struct Stats {
    std::uint64_t records = 0, bytes = 0, writes = 0, corrupt_reads = 0;
    Durations syncs;
    // Time from the leader's write of a batch of records until the batch is applied.
    Durations commits;
  };
  Stats stats() const;
  const TailCache& tail_cache() const { return cache_; }
  // Changes the size limit of the cache of the newest records. Records that have yet to be written
  // or applied stay cached even if they exceed the limit.
  void limit_tail_cache(std::size_t bytes_max);

 private:
  // --- consensus: only the Replica may call these -----------------------------------------------
  friend class Replica;
  friend class SiteRole;
  struct TermBegin {
    // The range of the term-start record, including any end-of-file padding before it.
    LogPosition start, end;
  };
  // Makes this the leader's log and appends the term-start record. Messages are still refused until
  // set_accepting(true).
  Result<TermBegin> begin_term(Term term, const protocol::RecordHost& store_host,
                               LogPosition apache_from = LogPosition(-1));
  // Rejects further appends, and fails pending commands with `why`.
  void end_term(const Error& why);
  // Allows or forbids appending messages and commands. Appends are allowed once the term's first
  // record is applied. They are forbidden during a leadership transfer.
  void set_accepting(bool accepting) { accepting_ = accepting; }
  Result<raft::MembershipLog::Entry> append_membership(const raft::Membership& membership);
  // Allocates the files up to `end`, or fails with kDiskFull.
  Result<void> ensure_capacity(LogPosition end);
  // Appends the leader's bytes [from, to) from `range`, and adopts that leader's flush mode.
  // Requires from == end() and a successful ensure_capacity(to).
  void accept(LogPosition from, LogPosition to, const LogRange& range);
  // Deletes everything from `position` on. The bytes are zeroed and synced on return.
  Result<void> truncate(LogPosition position);
  // Deletes the whole log and continues at `begin`, a multiple of the file size.
  Result<void> restart_at(LogPosition begin, EpochTable epochs);
  // Keeps only [begin, end), even if more is committed. No record counts as applied afterwards.
  Result<void> rewind(LogPosition begin, LogPosition end);
  // Writes and syncs all records. It blocks.
  void sync_now();
  // Lets the tail cache drop written records that will not be committed soon.
  void release_written() {
    if (applied_ == committed_) cache_.evict(written_);
  }
  // Commits the records below `position`, and applies those that are written.
  void commit_to(LogPosition position);

  Result<std::string_view> find_head(LogPosition position, std::size_t size,
                                     std::optional<Missing>* missing) const;
  void open_readers();
  // Reports a corrupt range for repair. Returns true if the reader should wait instead of failing.
  bool awaits_repair(LogPosition position, std::size_t size) const;
  LogReader::Retry paused_by_repair(Run range, LogReader::Retry retry) const;
  void on_iteration_end() override;
  // `ahead` is the number of bytes that will be appended before this record.
  Result<void> admit(std::size_t size, std::int64_t ahead, AppendKind kind) const;
  // Whether the current file has room for a record, and for the padding that must follow it.
  bool fits_file(std::size_t size) const {
    return end_ + static_cast<std::int64_t>(size + protocol::kBlankHeaderBytes) <=
           files_->file_start(end_) + files_->file_bytes();
  }
  Result<void> roll(AppendKind kind);
  void write_pending();
  void apply_committed();
  bool apply_from_memory(LogPosition to);
  void apply_from_files(LogPosition to);
  void count_commits();
  Result<protocol::RecordView> verify_stored(std::string_view bytes, LogPosition position,
                                             bool* would_block) const;
  void apply_one(const protocol::RecordView& record);
  void on_durable(LogPosition position, std::uint64_t truncations);
  void request_flush();
  void close_deleted(const Flusher::Files& still_open = {});
  bool flush_due() const;
  void prepare_next_file();
  Result<LogPosition> append_internal(InternalRecord kind, std::string_view body);
  void fail_commands(const Error& error);
  void read_write_mark();
  std::string possible_loss(const ScanResult& scan) const;
  std::optional<LogPosition> unit_end(LogPosition position) const;
  std::int64_t store_time_at_end() const;

  runtime::Loop& loop_;
  io::FileSystem& fs_;
  const LogOptions options_;
  TruncatedTail truncated_tail_{fs_, options_.commit_log_directory};
  Clock& clock_;
  LogListener* listener_ = nullptr;
  LogDriver* driver_ = nullptr;
  LogRepair* repair_ = nullptr;

  std::unique_ptr<LogFiles> files_;
  std::unique_ptr<HardStateFile> hard_state_;
  std::unique_ptr<CheckpointFile> checkpoint_;
  std::unique_ptr<LogReader> reader_;
  std::unique_ptr<RunReader> runs_;
  std::unique_ptr<Flusher> flusher_;
  std::unique_ptr<runtime::Timer> flush_timer_;
  TailCache cache_;
  KnownRecords known_;
  EpochTable epochs_;
  protocol::RecordHost store_host_;
  FlushMode flush_mode_;

  WriteMark mark_;
  std::int64_t run_ = 0;
  // How far the previous process had written the log. Nullopt if unknown, as after a reboot.
  std::optional<LogPosition> marked_end_;
  bool mark_is_ahead_ = false;
  bool created_ = false, same_boot_ = false, leading_ = false, accepting_ = false;
  bool stopping_ = false;
  bool disk_full_ = false;
  std::string disk_remedy_;  // advice for the kDiskFull error message
  bool extending_ = false;
  bool applying_ = false, apply_posted_ = false;
  std::unique_ptr<runtime::TaskRunner> upkeep_;
  // applied_ <= min(committed_, written_) and durable_ <= written_ <= end_
  LogPosition end_, written_, durable_, committed_, applied_;
  LogPosition sync_asked_;
  LogPosition flush_to_;  // end of the last membership record, which is always synced
  // Counts truncations, so that a sync that began before the last one can be ignored.
  std::uint64_t truncations_ = 0;
  // When the leader wrote each uncommitted batch, in microseconds; used for Stats::commits.
  CommitQueue<std::int64_t> uncommitted_;
  std::int64_t last_store_time_ms_ = 0;
  mutable StoreClock store_clock_;  // mutable because now_ms() updates the clock's state
  CommitQueue<Done> commands_;
  std::vector<io::Slice> slices_;
  ZeroAhead zero_ahead_;
  mutable Stats stats_;
  Lifetime lifetime_;
};

class LogAppender {
 public:
  explicit LogAppender(Log& log) : log_(log) {}

  Result<Reservation> reserve(std::size_t size, AppendKind kind) {
    return log_.reserve(size, kind);
  }
  Reservation reserve_admitted(std::size_t size) { return log_.reserve_admitted(size); }
  void publish(const Reservation& reservation, const auto& known) {
    log_.publish(reservation, known);
  }
  Result<void> ensure_capacity(std::size_t largest, std::size_t total, AppendKind kind) {
    return log_.ensure_capacity(largest, total, kind);
  }

 private:
  Log& log_;
};

}  // namespace gantry::replog
