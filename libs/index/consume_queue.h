// SPDX-License-Identifier: Apache-2.0
// One consume queue: the index from a (topic, queueId)'s queue offsets to positions in the log.
// RocketMQ's layout: files of 300,000 entries of 20 bytes, named by their first byte. Derived from
// the log; new entries stay in memory and are written back in batches. Log shard only.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "base/types.h"
#include "index/open_files.h"
#include "index/queue_bounds_file.h"
#include "index/queue_entry.h"
#include "index/queue_view.h"
#include "io/file_system.h"

namespace gantry::index {

// Shared by the queues of a store. While `on_damage` is set, they validate the entries they read.
struct DamageWatch {
  const LogPosition* log_end = nullptr;  // no valid entry points beyond it
  std::function<void()> on_damage{};
};

// The const methods change no entry and no bound. They may open files and report damage.
class ConsumeQueue {
 public:
  static constexpr std::int64_t kEntryBytes = QueueEntry::kBytes;

  // `open_files` is shared with other queues. If it is null, the queue keeps one file open.
  ConsumeQueue(io::FileSystem& fs, std::string directory, std::int64_t file_bytes,
               OpenFiles* open_files = nullptr, const DamageWatch* watch = nullptr);

  // Finds [min, max) from the files. Erases the entries at or beyond `log_applied`, so that no
  // later load finds them; the replay appends those that are still in the log. Set `writes_lost`
  // after a power cut, when such entries may be torn or follow zeros.
  Result<void> load(LogPosition log_begin, LogPosition log_applied, bool writes_lost = true);
  // Replaces load(), using the result of save() at a clean stop. Opens no file.
  void restore(const SavedQueue& saved);
  // Leaves the id unset. Returns nullopt if only load() can tell what the files hold.
  std::optional<SavedQueue> save() const;
  bool has_files() const { return !files_.empty(); }

  QueueOffset min() const { return min_; }
  QueueOffset max() const { return max_; }  // committed
  // The offset that the leader gives to the next message; at least max().
  QueueOffset next() const { return next_; }
  void take_next() { ++next_; }
  void reset_next() { next_ = max_; }
  // For a queue that replaces another: skips the offsets of that queue's messages in flight.
  void begin_at(QueueOffset next) { next_ = next; }
  // For a queue without entries or files: continues at `end`, as if earlier messages were trimmed.
  void continue_at(QueueOffset end) { min_ = max_ = next_ = written_ = tail_start_ = end; }

  // Idempotent: an offset below max() is ignored; a gap is filled with blanks.
  void append(QueueOffset offset, const QueueEntry& entry);

  // Reads up to out.size() entries from `from` on, and returns the count. It may stop early at a
  // file's end. Returns 0 if `from` is outside [min, max).
  Result<std::size_t> read(QueueOffset from, std::span<QueueEntry> out) const;
  // Like read(), but fails with kBusy instead of waiting for the disk. Then prefetch() and retry.
  Result<std::size_t> try_read(QueueOffset from, std::span<QueueEntry> out) const;
  // Loads entries into the page cache. Call run() on any thread, then prefetched() on the shard.
  struct Prefetch {
    std::string path;
    std::int64_t at = 0;
    QueueOffset from, to;

    void run(io::FileSystem& fs) const;
  };
  Prefetch prefetch(QueueOffset from) const;
  void prefetched(const Prefetch& done) const { prefetched_ = {done.from, done.to}; }
  Result<QueueEntry> at(QueueOffset offset) const;
  // Return the first or last entry that points to a message, or nullopt if there is none.
  Result<std::optional<QueueEntry>> first() const;
  Result<std::optional<QueueEntry>> last() const;
  // Returns a snapshot of the queue for another thread.
  QueueView view() const;

  bool dirty() const { return written_ < max_; }
  bool unsynced() const { return directory_unsynced_ || !unsynced_.empty(); }
  // Writes the entries that are only in memory. After kDiskFull, they stay in memory.
  Result<void> write_back();
  // Moves the paths of unsynced files to `files`. Adds the directories that have new entries, up to
  // the root of all topics, to `directories`.
  void take_unsynced(std::vector<std::string>& files, std::vector<std::string>& directories);
  // Frees the memory of entries that are in the files.
  void free_written();
  // Frees the memory and file handle of an idle queue.
  void relax();
  std::size_t memory_bytes() const { return tail_.capacity(); }

  // Advances min() past the entries that point below `log_begin`, and deletes whole files.
  Result<void> trim(LogPosition log_begin);
  // The two halves of trim(). The second returns how many files it has deleted.
  Result<void> advance_min(LogPosition log_begin);
  Result<std::size_t> remove_trimmed_files();
  // Deletes all files.
  Result<void> destroy();

  // Entries that must be rebuilt from the log. Until then, reading them fails with kCorrupt.
  const OffsetRange& damage() const { return damage_; }
  void report_damage(const OffsetRange& range) const;
  // Call after the replay at start-up. Corrupt files load as a shorter queue, which would skip
  // messages and reuse offsets. This restores the saved bounds, and reports the queue as damaged.
  void expect_bounds(const OffsetRange& bounds, bool is_min_current);
  // Replaces entries, recreating files and extending the queue. Returns true if any entry differed.
  Result<bool> overwrite(QueueOffset first, std::span<const QueueEntry> entries);
  // Sets min() to the offset of the queue's first message that is still in the log.
  Result<void> correct_min(QueueOffset min);

 private:
  bool is_watched() const { return watch_ != nullptr && watch_->on_damage; }
  Result<void> check_entries(QueueOffset from, std::span<const QueueEntry> entries) const;
  Result<bool> overwrite_in_file(QueueOffset first, std::span<const QueueEntry> entries);
  Result<QueueOffset> first_from(LogPosition log_begin);
  Result<std::size_t> read(QueueOffset from, std::span<QueueEntry> out, bool may_wait) const;
  Result<void> read_file(QueueOffset from, std::span<char> out, bool may_wait) const;
  Result<io::File*> file_for(std::int64_t byte_offset) const;
  Result<io::File*> ensure_file_for(std::int64_t byte_offset);
  std::string path_of(std::int64_t start) const;
  void mark_unsynced(std::int64_t start);
  Result<void> remove_file(std::int64_t start);
  Result<void> keep_one_run(LogPosition log_applied);
  Result<bool> begins_below(std::int64_t file, LogPosition log_applied);
  Result<bool> lies_below(QueueOffset offset, LogPosition log_applied);
  Result<QueueOffset> end_of_whole(LogPosition log_applied);
  Result<QueueOffset> end_among_pieces(LogPosition log_applied);
  Result<void> erase_behind_max(bool writes_lost);
  Result<void> zero_written(io::File& file, std::int64_t at, bool writes_lost);
  Result<QueueEntry> read_disk(QueueOffset offset);
  void drop_memory(std::size_t keep_entries);
  std::int64_t entries_per_file() const { return file_bytes_ / kEntryBytes; }

  io::FileSystem& fs_;
  const std::string directory_;
  const std::int64_t file_bytes_;

  std::vector<std::int64_t> files_;       // first byte of each file on disk, ascending
  mutable std::int64_t open_start_ = -1;  // of the file in open_
  mutable OpenFile open_;
  std::vector<std::int64_t> unsynced_;  // those of files_ that were written since the last sync
  mutable bool file_failed_ = false;    // a file could not be opened, read or removed
  bool directory_unsynced_ = false;
  bool directory_inherited_ = false;  // an earlier process may not have synced the directory

  // These entries are probably in the page cache. Not every file system can report that.
  mutable std::pair<QueueOffset, QueueOffset> prefetched_;

  const DamageWatch* const watch_;
  mutable OffsetRange damage_;
  QueueOffset first_gap_{INT64_MAX};  // the lowest offset that append() has skipped

  QueueOffset min_, max_, next_;
  QueueOffset written_;     // entries below are in the files
  QueueOffset tail_start_;  // first entry in tail_
  std::vector<char> tail_;  // encoded entries [tail_start_, max_)
};

}  // namespace gantry::index
