// SPDX-License-Identifier: Apache-2.0
// Reads the log forward from a position, verifies every record and passes on the valid ones.
// Reports the log's end and the corrupt ranges before it. Used at start and by `gantry log`.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/types.h"
#include "protocol/record.h"
#include "raft/epoch_table.h"
#include "replog/log_files.h"

namespace gantry::replog {

using raft::Epoch;
using raft::EpochTable;

struct DamagedRange {
  LogPosition from;
  LogPosition to;  // the next valid record starts here
  std::string reason;
};

struct ScanResult {
  LogPosition end;                    // end of the last valid record or blank
  LogPosition records_end;            // end of the last valid record
  std::vector<DamagedRange> damaged;  // inside [from, end)
  bool garbage_behind_end = false;    // nonzero bytes follow the end
  std::string end_reason;             // why the scan ended; empty if only zeros follow
  std::int64_t records = 0;
  std::int64_t last_store_timestamp_ms = 0;
};

struct ScanOptions {
  LogPosition from;
  LogPosition to{INT64_MAX};  // do not read at or beyond
  std::int64_t record_bytes_max = 16 << 20;
  // The log was synced up to here, so a search for records after corruption goes at least this far.
  // Beyond it, zeros end the search: 64 KiB at the log's apparent end, a few MiB after corruption.
  LogPosition durable{0};
  // Called for a corrupt range once the next valid record is found, before that record is visited.
  std::function<void(const DamagedRange&)> on_damage;
  // Set if unsynced writes may be lost in any order, as after a power cut. Zeros then prove
  // nothing, so the search always goes to the end of the files.
  bool writes_lost = false;
  // Search for valid records after a corrupt one. Position and checksum identify them.
  bool resynchronise = true;
  // Unreadable pages and the missing end of a short file count as corrupt bytes.
  bool skips_read_errors = false;
};

// `epochs` selects the checksum to verify, and is extended by the term starts that are found.
// `on_record` may be empty; an error from it ends the scan with that error.
Result<ScanResult> scan_log(
    const LogFiles& files, const ScanOptions& options, EpochTable& epochs,
    const std::function<Result<void>(const protocol::RecordView&)>& on_record);

// Whether the body's length in a record's first bytes confirms its size. Reading as much as a
// corrupt size says could exhaust the memory.
inline constexpr std::size_t kConfirmingBytes = 112;
bool confirms_size(std::string_view head, std::int64_t size);

// Verifies the record at `position`: its lengths, its stored position, and the checksum that its
// epoch requires.
Result<protocol::RecordView> verify_record(std::string_view bytes, LogPosition position,
                                           const EpochTable& epochs);

}  // namespace gantry::replog
