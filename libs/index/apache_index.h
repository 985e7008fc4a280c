// SPDX-License-Identifier: Apache-2.0
// Reads the key index files that Apache RocketMQ left behind (`store/index/<yyyyMMddHHmmssSSS>`),
// so that a store that was taken over stays searchable without rescanning its log. The files are
// not trusted: counts, links and sizes are checked. Format: docs/internals/formats/key-index.md.
//
// Opened at start; afterwards any thread may call any function. search() waits for the disk.
// Usually passed to KeyIndex, which searches it on its reader thread.
#pragma once

#include <cstdint>
#include <limits>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/types.h"
#include "index/key_index_entry.h"
#include "io/file_system.h"

namespace gantry::index {

struct ApacheIndexOptions {
  // The broker's maxHashSlotNum and maxIndexNum; they decide the size of a file.
  std::uint32_t hash_slots = 5'000'000;
  std::uint32_t entries_max = 20'000'000;
  // After an unclean stop, set this to the checkpoint's indexMsgTimestamp. Files with newer entries
  // may lack pages. RocketMQ would delete them at its next start; Gantry ignores them.
  std::int64_t trusted_up_to_ms = std::numeric_limits<std::int64_t>::max();
  io::FileSystem* files = nullptr;  // posix_file_system() if null; must outlive the index
};

class ApacheIndex {
 public:
  struct Last {
    std::int64_t store_time_ms = 0;
    LogPosition position{0};
  };

  // A missing directory is an index without files. An unusable file is logged and skipped (see
  // complete()).
  static Result<std::unique_ptr<ApacheIndex>> open(const std::string& directory,
                                                   ApacheIndexOptions options);
  ~ApacheIndex();
  ApacheIndex(const ApacheIndex&) = delete;
  ApacheIndex& operator=(const ApacheIndex&) = delete;

  // Records that begin below this position are indexed; the record at it may be partly indexed.
  // Returns 0 if there are no files.
  LogPosition indexed_up_to() const;
  Last last() const;
  std::size_t file_count() const;
  // False if files were left out, so that older keys may be missing.
  bool complete() const { return complete_; }

  // Adds the matches below `end` to `search`, newest first. RocketMQ stores seconds, so entries up
  // to a second outside the time range also match. After an error (kCorrupt, kIo), `search` holds
  // the matches found so far.
  Result<void> search(KeySearch& search, LogPosition end) const;

  // Drops the files whose entries all lie below the log's new `begin`, and returns their paths. The
  // caller deletes them, as RocketMQ would.
  std::vector<std::string> forget_below(LogPosition begin);

 private:
  class IndexFile;
  ApacheIndex(ApacheIndexOptions options, std::string directory);
  Result<void> load();
  std::vector<std::shared_ptr<const IndexFile>> files() const;

  const ApacheIndexOptions options_;
  const std::string directory_;
  bool complete_ = true;
  mutable std::mutex mutex_;
  std::vector<std::shared_ptr<const IndexFile>> files_;  // oldest first; guarded by mutex_
};

}  // namespace gantry::index
