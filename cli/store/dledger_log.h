// SPDX-License-Identifier: Apache-2.0
// Reads the messages of a stopped DLedger member, in order. Changes nothing on disk.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/result.h"
#include "io/file_system.h"
#include "protocol/record.h"

namespace gantry::cli {

class DledgerLog {
 public:
  // `directory` is named dledger-<id>, and `data` has the log files. `root` may still have the
  // CommitLog from before DLedger was switched on. Fails with kNotFound if there are no log files.
  static Result<DledgerLog> open(io::FileSystem& files, const std::string& root,
                                 const std::string& directory, const std::string& data);

  struct End {
    LogPosition position;     // the end of the last intact entry
    std::int64_t index = -1;  // of that entry
    std::int64_t term = 0;
    bool is_torn = false;  // an incomplete entry follows
  };
  using Visit = std::function<Result<void>(const protocol::RecordView&)>;
  // Includes the entries beyond the committed index, which a leader may have acknowledged. A
  // kCorrupt error names the file and position of the corruption.
  Result<End> read(const Visit& visit) const;

  LogPosition begin() const { return files_.front().begin; }
  LogPosition files_end() const { return files_.back().begin + files_.back().bytes; }
  std::int64_t file_bytes() const { return files_.back().bytes; }
  std::int64_t committed_index() const { return committed_index_; }
  // The member that this one last voted for, unless it voted for itself. It was probably the
  // leader.
  const std::string& other_leader() const { return other_leader_; }

 private:
  struct File {
    std::string path;
    LogPosition begin;
    std::int64_t bytes = 0;
    bool has_entries = false;  // otherwise plain records
  };
  class Scan;

  explicit DledgerLog(io::FileSystem& file_system) : file_system_(&file_system) {}
  Result<void> add_files(const std::string& directory, bool has_entries);

  io::FileSystem* file_system_;
  std::vector<File> files_;
  std::int64_t committed_index_ = -1;
  bool has_crashed_ = false;
  std::string other_leader_;
};

}  // namespace gantry::cli
