// SPDX-License-Identifier: Apache-2.0
// The CommitLog's files. They have equal size and no gaps, and each is named by its first position
// in 20 digits. Files start zero-filled and are never reused; only zeros may follow the log's end.
// The newest file may be an empty reserve. Owned by the log; changed on the log shard only. The
// flusher and the cold-read threads also use the File objects, and hold them by shared_ptr.
#pragma once

#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/types.h"
#include "io/file_system.h"

namespace gantry::replog {

class LogFiles {
 public:
  struct Options {
    std::string directory;
    std::int64_t file_bytes = 1LL << 30;
    // Short and missing files before the newest one are filled with zeros, to be repaired later.
    bool recreates_files = false;
  };

  // Opens the existing files; an empty or missing directory is an empty log that begins at 0. Fails
  // with kCorrupt or kUnsupported, naming the invalid file.
  static Result<std::unique_ptr<LogFiles>> open(io::FileSystem& fs, Options options);

  std::int64_t file_bytes() const { return options_.file_bytes; }
  const std::string& directory() const { return options_.directory; }
  bool empty() const { return files_.empty(); }
  // The start of the oldest file, and the end of the newest.
  LogPosition begin() const;
  LogPosition end() const;
  std::size_t count() const { return files_.size(); }
  // First position of the file that holds `position`.
  LogPosition file_start(LogPosition position) const {
    // Every append calls this, and division is slow. The usual sizes are powers of two.
    const std::int64_t size = options_.file_bytes;
    return position - ((size & (size - 1)) == 0 ? position.v & (size - 1) : position.v % size);
  }

  // Adds one file of zeros before the oldest.
  Result<void> prepend();
  // Adds one zero-filled file at the end. After kDiskFull, no partial file remains.
  Result<void> extend();
  // The same in three steps, so that the blocking part can run on another thread. Naming
  // synchronizes such threads with changes to the log: only one may name a file, only while it is
  // the next file, and not if the log was truncated since it began. Otherwise a slow allocation
  // could leave a stray file outside the log's range.
  struct Naming {
    std::mutex mutex;
    std::uint64_t truncations = 0;
    LogPosition end;  // where the next file begins
  };
  class NextFile {
   public:
    // Fails with kConflict if another file has become the next one.
    Result<void> make();  // any thread

   private:
    friend class LogFiles;
    io::FileSystem* fs = nullptr;
    std::string directory;
    LogPosition start;
    std::int64_t bytes = 0;
    std::uint64_t attempt = 0;
    std::uint64_t truncations = 0;
    std::shared_ptr<Naming> naming;
    std::shared_ptr<io::File> file;
  };
  NextFile next_file();
  // Ignored if a file with that start already exists, or if the log was truncated meanwhile.
  void adopt(NextFile next);

  // [position, position + bytes) must lie in one file.
  Result<void> write(LogPosition position, std::span<const io::Slice> slices);
  // Reads at most to the end of the file that holds `position`. Fails with kNotFound if none does.
  Result<std::size_t> read(LogPosition position, std::span<char> out) const;
  Result<std::optional<std::size_t>> try_read(LogPosition position, std::span<char> out) const;

  // Returns the file that holds `position`, or null. Other threads may use it.
  std::shared_ptr<io::File> file_at(LogPosition position) const;
  // A log of the files that overlap [from, to), for reading on another thread. They stay readable
  // after they have been deleted here.
  std::unique_ptr<const LogFiles> share(LogPosition from, LogPosition to) const;
  // The files that overlap [from, to).
  std::vector<std::shared_ptr<io::File>> files_in(LogPosition from, LogPosition to) const;

  // Deletes whole files that end at or below `position`, never the last two. Returns bytes freed.
  Result<std::int64_t> remove_before(LogPosition position);
  // Deletes all files. The next file begins at `begin`, a multiple of file_bytes().
  Result<void> restart_at(LogPosition begin);
  // Zeroes everything from `position` on and deletes later files. Durable on return.
  Result<void> truncate(LogPosition position);

 private:
  struct Entry {
    LogPosition start;
    std::shared_ptr<io::File> file;
  };
  LogFiles(io::FileSystem& fs, Options options) : fs_(fs), options_(std::move(options)) {}
  const Entry* find(LogPosition position) const;
  Result<void> remove_unadopted();
  Result<Entry> recreate(LogPosition start);
  Result<void> recreate_lost_files();

  io::FileSystem& fs_;
  Options options_;
  std::deque<Entry> files_;
  LogPosition base_;  // the start of the first file, while files_ is empty
  std::uint64_t attempts_ = 0;
  std::shared_ptr<Naming> naming_ = std::make_shared<Naming>();
};

// For example, "00000000001073741824".
std::string position_file_name(std::int64_t position);
std::optional<std::int64_t> parse_position_file_name(std::string_view name);

}  // namespace gantry::replog
