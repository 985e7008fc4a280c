// SPDX-License-Identifier: Apache-2.0
// Gives a worker thread access to committed log files. Every byte in them belongs to a record or a
// blank (end-of-file padding); anything else is corruption. All calls but the constructor block.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "replog/recovery_scan.h"

namespace gantry::replog {

class Log;

class CommittedLog {
 public:
  // Covers the files that overlap [from, to). Log shard only.
  CommittedLog(const Log& log, LogPosition from, LogPosition to);

  LogPosition begin() const { return files_->begin(); }
  LogPosition end() const { return end_; }
  LogPosition file_end(LogPosition position) const;  // at most end()
  bool is_from_apache(LogPosition position) const { return epochs_.apache_at(position); }

  // Visits the valid records and the corrupt ranges from `from` to the end of its file, in order.
  // Stops at a record for which `on_record` returns false. Returns where it has stopped.
  LogPosition scan(LogPosition from,
                   const std::function<bool(const protocol::RecordView&)>& on_record,
                   const std::function<void(const DamagedRange&)>& on_damage) const;
  // Reads and verifies a record. The result points into `buffer`.
  Result<protocol::RecordView> read(LogPosition position, std::int32_t size,
                                    std::string& buffer) const;

  // Returns all corrupt ranges of the file if one overlaps [from, to), which may split records.
  std::vector<DamagedRange> find_damage(LogPosition from, LogPosition to) const;

  // Adjacent valid records. A blank is represented by its 8-byte header.
  struct Records {
    LogPosition from, to;
    std::string bytes;
  };
  // Reads the first valid records that start in [from, to), up to about 1 MiB. There may be none.
  Records first_records(LogPosition from, LogPosition to) const;
  // Writes and syncs another member's copy, and reads it back. An invalid copy fails with kCorrupt.
  Result<void> overwrite(const Records& records) const;

 private:
  bool is_valid(const Records& records) const;
  std::string blank_at(LogPosition position) const;

  std::shared_ptr<const LogFiles> files_;
  EpochTable epochs_;
  LogPosition end_;
};

}  // namespace gantry::replog
