// SPDX-License-Identifier: Apache-2.0
// Verifies a log range [from, to) in the format that members send: whole records, with a blank
// (end-of-file padding) cut to its 8-byte header. A range never ends with a blank. Pure.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/types.h"
#include "protocol/record.h"
#include "raft/epoch_table.h"
#include "raft/membership.h"
#include "replog/flush_mode.h"
#include "replog/known_records.h"

namespace gantry::replog {

// Views into the bytes that were verified.
struct LogRange {
  LogPosition from, to;
  // Runs of whole records (a blank is the last 8 bytes of its run), each within one file.
  struct Run {
    LogPosition position;
    std::string_view bytes;
    std::vector<PlainMessage> plain{};  // the plain messages among the records
  };
  std::vector<Run> runs;
  std::vector<raft::MembershipLog::Entry> memberships;
  std::vector<raft::Epoch> epochs;  // the epochs that start in the range
  std::int64_t last_store_time_ms = 0;
  std::optional<FlushMode> flush_mode;  // of the last term that starts in the range
};

// Checks that `bytes` is [from, to) of a log: lengths, positions, checksums and blanks. The
// term-start records must match `epochs`, which were sent with the bytes. Fails with kCorrupt at
// the first mismatch. `apache_before`: Apache RocketMQ wrote the records before those epochs.
Result<LogRange> verify_range(std::string_view bytes, LogPosition from, LogPosition to,
                              std::int64_t file_bytes, const std::vector<raft::Epoch>& epochs,
                              bool apache_before, FindFacts find_facts);

}  // namespace gantry::replog
