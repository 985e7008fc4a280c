// SPDX-License-Identifier: Apache-2.0
// Reads runs of adjacent records without touching their neighbours: one system call per run, and
// no read-ahead by the kernel (docs/internals/adr/0040-reading-along-a-queue.md). Only for
// committed records, which never change. Log shard only; never waits for the disk.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "replog/log_files.h"
#include "replog/log_reader.h"

namespace gantry::replog {

// A range within one log file.
struct Run {
  LogPosition position;
  std::size_t size = 0;

  LogPosition end() const { return position + static_cast<std::int64_t>(size); }
  bool contains(const Run& other) const {
    return other.position >= position && other.end() <= end();
  }
  bool operator==(const Run&) const = default;
};

struct RunsToFetch {
  std::vector<Run> needed;  // together at most RunReader::kRunBytesMax
  std::vector<Run> ahead;   // only loaded into the page cache
};

class RunReader {
 public:
  static constexpr std::size_t kRunBytesMax = 256 << 10;

  // Uses the cold-read thread of `blocks`. Both are destroyed together.
  RunReader(const LogFiles& files, LogReader& blocks) : files_(files), blocks_(blocks) {}

  // Returns the bytes of `record`, valid until the next call, or nullopt if they are not in memory.
  // Also reads the rest of its run, up to `run_end`.
  std::optional<std::string_view> read(Run record, LogPosition run_end) {
    if (!current_.contains(record) && !load(record, run_end)) return std::nullopt;
    return bytes_.substr(static_cast<std::size_t>(record.position - current_.position),
                         record.size);
  }
  // Reads on the cold-read thread, with all requests in flight at once, then posts `retry`.
  void fetch(const RunsToFetch& runs, LogPosition written, LogReader::Retry retry);
  // A log file, opened without read-ahead.
  struct Handle {
    LogPosition start;
    std::shared_ptr<io::File> file;
  };
  // Returns null if no file holds `position`. The result is valid until the next call.
  const Handle* handle_for(LogPosition position);
  // Call after deleting log files.
  void close_files() { handles_.clear(); }
  // Drops all bytes that were read.
  void forget() {
    current_ = {};
    fetched_.clear();
    fetched_bytes_ = 0;
  }

 private:
  struct Read {
    Run run;
    std::shared_ptr<io::File> file;
    std::int64_t offset = 0;
    std::string bytes{};
  };

  bool load(Run record, LogPosition run_end);
  std::vector<Read> reads_of(const std::vector<Run>& runs) const;
  static void start_loading(const std::vector<Read>& reads);
  void keep(Read read);

  const LogFiles& files_;
  LogReader& blocks_;
  std::vector<Handle> handles_;  // without read-ahead, oldest first

  Run current_;
  std::string_view bytes_;  // of current_, in buffer_ or fetched_
  std::unique_ptr<char[]> buffer_;

  // Newest first. On some file systems, only the cold-read thread can read at all.
  std::deque<Read> fetched_;
  std::size_t fetched_bytes_ = 0;
};

}  // namespace gantry::replog
