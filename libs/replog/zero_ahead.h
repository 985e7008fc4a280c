// SPDX-License-Identifier: Apache-2.0
// Decides how many zeros to write after the log's end, along with a small write that will be
// synced. A new log file's blocks are allocated but unwritten. The first sync of each block must
// also update the file system's journal, which takes as long as the sync itself. With zeros written
// ahead, only one sync in many pays that cost.
//
// Owned by Log, used on its shard.
#pragma once

#include <cstdint>
#include <vector>

#include "base/types.h"
#include "io/file_system.h"

namespace gantry::replog {

class ZeroAhead {
 public:
  static constexpr std::int64_t kBytes = 256 << 10;
  // Larger writes get no zeros, because writing their blocks twice would not pay off.
  static constexpr std::int64_t kWriteBytesMax = 8 << 10;

  // Returns the number of zeros to write at the log's end `to`, after a write of `written` bytes.
  std::int64_t due(LogPosition to, std::int64_t written, LogPosition file_end) const;
  // Appends `bytes` zeros to `slices`, and records that range as zeroed.
  void add(LogPosition to, std::int64_t bytes, std::vector<io::Slice>& slices);
  // Forgets any zeros beyond `position`.
  void truncate(LogPosition position);

 private:
  LogPosition zeroed_to_;
};

}  // namespace gantry::replog
