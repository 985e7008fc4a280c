// SPDX-License-Identifier: Apache-2.0
// The message key index, which maps keys to records. It is derived from the committed log, so
// durability never depends on it, and it can be deleted and rebuilt. File format:
// docs/internals/formats/key-index.md.
//
// put() appends to a flat buffer in memory. A full buffer is sealed and passed to the index's own
// worker thread, which sorts it by hash and writes it as one immutable *run* file. Runs of a level
// are merged into one of the next. Every buffer and every run covers a range of log positions, and
// the ranges do not overlap. An uncovered range must be fed from the log.
//
// The owner feeds the index as follows, on the log shard:
//   1. Call open() with the log's range.
//   2. Read the log from feed_position() on. For each record, put() its keys, then advance() to the
//      end of the record or batch. Stop when feed_position() reaches the end of the readable log.
//      feed_position() automatically skips ranges that are already covered.
//   3. Then feed records as they commit, if they begin at feed_position(). If they do not, step 2
//      is still in progress.
//   4. needs_refeed_from() has a value if a range was lost. Either a run file is corrupt, or
//      entries were dropped because the disk is slow or full; in that case put() and advance() do
//      nothing until resume(). Call resume() and go to step 2.
// Queries see every entry that was put, written or not. Do not call truncate(), trim(), resume(),
// seal() or flush() between a record's put() and its advance().
//
// Owned by the store. Log shard only, unless a function says otherwise.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/types.h"
#include "io/file_system.h"

namespace gantry::index {

class ApacheIndex;
class KeyBuffer;
class KeyIndexReader;
class KeyIndexWorker;
struct SearchTask;

inline constexpr std::size_t kKeyQueryMax = 64;  // RocketMQ's maxMsgsNumBatch

struct KeyIndexOptions {
  // The log's range at open. Runs below it are deleted, and entries beyond it are truncated.
  LogPosition log_begin{0};
  LogPosition log_end{std::numeric_limits<std::int64_t>::max()};
  // RocketMQ's index, or null. It covers the records that begin below `apache_end`, so they need
  // not be fed. That is usually its indexed_up_to(), and at most the end of RocketMQ's log.
  std::shared_ptr<ApacheIndex> apache;
  LogPosition apache_end{0};
  // A buffer is sealed at this many entries (12 bytes each), or when it covers this many log bytes.
  std::size_t buffer_entries = 256 * 1024;
  std::int64_t buffer_log_bytes = std::int64_t{256} << 20;
  // The limit on sealed buffers that wait for the disk. Beyond it, entries are dropped.
  std::size_t sealed_buffers_max = 4;
  // This many adjacent runs of a level merge into one of the next, within the two limits below.
  std::size_t merge_fanout = 8;
  std::uint64_t run_entries_max = std::uint64_t{32} << 20;
  std::int64_t run_log_bytes_max = std::int64_t{256} << 30;
  // The delay before retrying a failed write or merge. It doubles up to the maximum.
  std::chrono::milliseconds retry_min{500};
  std::chrono::milliseconds retry_max{30'000};
  std::size_t queries_max = 1024;   // limits the queries that wait for the reader thread
  int worker_nice = 5;              // of the thread that sorts, writes and merges
  io::FileSystem* files = nullptr;  // posix_file_system() if null; must outlive the index
  // Called on the worker thread once resume() will succeed, after entries were dropped or resume()
  // failed with kBusy. Never called after the index is destroyed.
  std::function<void()> on_room;
};

struct KeyQuery {
  std::string_view topic;
  std::string_view key;            // UNIQ_KEY or a word of KEYS
  std::size_t max = kKeyQueryMax;  // capped at kKeyQueryMax
  std::int64_t begin_ms = 0;       // store time, both ends included
  std::int64_t end_ms = std::numeric_limits<std::int64_t>::max();
  // Only records below this position match. For paging, pass the previous page's last position.
  LogPosition below{std::numeric_limits<std::int64_t>::max()};
};

// The newest entry, which QUERY_MESSAGE reports as indexLastUpdate{Timestamp,Phyoffset}.
struct KeyIndexLast {
  std::int64_t store_time_ms = 0;
  LogPosition position{0};
};

struct KeyQueryResult {
  std::vector<LogPosition> positions;  // newest first, distinct; may include hash collisions
  KeyIndexLast last;
  bool complete = true;  // false if a log range is not indexed or its index was unreadable
};

struct KeyIndexStats {
  std::uint64_t entries = 0;  // in memory and in files
  std::uint64_t runs = 0;
  std::uint64_t run_bytes = 0;
  std::uint64_t sealed_buffers = 0;
  std::uint64_t dropped_entries = 0;  // since open
  std::uint64_t written_entries = 0;  // by the first write of each buffer, since open
  std::uint64_t written_bytes = 0;    // by first writes and merges, since open
  std::uint64_t merges = 0;
  std::uint64_t damaged_runs = 0;   // set aside since open
  std::uint64_t worker_cpu_ns = 0;  // of the worker thread
  KeyIndexLast last;
};

class KeyIndex {
 public:
  using Done = std::move_only_function<void(KeyQueryResult)>;

  // Opens or creates the index in `directory`, and starts its threads. A corrupt run is logged and
  // renamed to `*.damaged`, which leaves a gap to be fed. Fails only if the directory or a file
  // cannot be opened at all.
  static Result<std::unique_ptr<KeyIndex>> open(std::string directory, KeyIndexOptions options);
  // Joins the threads. Unwritten entries are lost and must be fed again after the next open; call
  // flush() first to avoid that. Waiting queries get an incomplete result.
  ~KeyIndex();
  KeyIndex(const KeyIndex&) = delete;
  KeyIndex& operator=(const KeyIndex&) = delete;

  // Indexes `key` for the record at `position`. Positions must not decrease; entries of ranges that
  // are already covered are ignored. Takes about 15 ns.
  void put(std::string_view topic, std::string_view key, LogPosition position,
           std::int64_t store_time_ms);
  // The same, given key_hash(topic, key).
  void put(std::uint32_t hash, LogPosition position, std::int64_t store_time_ms);
  // Declares that put() has received all keys of the records that begin below `end`.
  void advance(LogPosition end);

  // The position of the next record to feed.
  LogPosition feed_position() const { return fed_; }
  // All keys of the records below this position are durable. After a crash, feeding would restart
  // here.
  LogPosition durable_up_to() const;
  // See step 4 above. Cheap; meant to be asked once per batch.
  std::optional<LogPosition> needs_refeed_from() const;
  // Moves feed_position() to the first missing position, and returns it. Fails with kBusy while too
  // many buffers wait for the disk; on_room is then called later.
  Result<LogPosition> resume();

  // Removes the entries of records at or after `end`, in memory and in files. Used for recovery and
  // log conflicts; waits for the worker and the disk. After an error, the affected runs are lost
  // and their ranges must be fed again.
  Result<void> truncate(LogPosition end);
  // Forgets the entries below the log's new `begin`, and deletes the runs that lie wholly below it.
  void trim(LogPosition begin);

  // Searches memory and files on the reader thread and calls `done` there; the caller posts back to
  // its shard. kBusy (and `done` is not called) when too many queries wait.
  Result<void> query_async(const KeyQuery& query, Done done);
  // Like query_async(), but blocks the calling thread. For tools and tests.
  KeyQueryResult query(const KeyQuery& query);

  // Seals the active buffer, so that it is written soon. Never blocks; kBusy if at capacity.
  Result<void> seal();
  // Seals and waits until all is durable, for a clean stop. Fails with kTimeout or the I/O error.
  Result<void> flush(std::chrono::milliseconds timeout);
  // Waits until there is nothing to write, merge or delete. For tests and benchmarks.
  Result<void> wait_idle(std::chrono::milliseconds timeout);

  KeyIndexStats stats() const;

 private:
  KeyIndex(std::unique_ptr<KeyIndexWorker> worker, const KeyIndexOptions& options);
  void put_slow(std::uint32_t hash, LogPosition position, std::int64_t store_time_ms);
  void enlarge_active();
  bool seal_active(LogPosition end);
  void drop_active();
  void start_at_gap();
  void start_buffer(LogPosition begin, LogPosition limit);
  KeyIndexLast last() const;
  SearchTask search_task(const KeyQuery& query);

  const KeyIndexOptions options_;
  LogPosition apache_end_{0};
  std::shared_ptr<KeyBuffer> active_;
  LogPosition fed_{0};
  LogPosition limit_{0};  // the first position after fed_ that is already covered
  LogPosition log_begin_{0};
  bool stopped_ = false;  // entries were dropped; waits for resume()
  std::uint64_t dropped_entries_ = 0;
  KeyIndexLast sealed_last_;  // the newest entry outside the active buffer
  // Declared last, so that their threads stop before the rest is destroyed, the reader's first.
  std::unique_ptr<KeyIndexWorker> worker_;
  std::unique_ptr<KeyIndexReader> reader_;
};

}  // namespace gantry::index
