// SPDX-License-Identifier: Apache-2.0
// Reads the log from its files for members that need records older than the tail cache. A worker
// reads and verifies them at a limited rate, so that catching up neither blocks the shard nor slows
// down live traffic. Log shard only.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/lifetime.h"
#include "base/types.h"
#include "io/file_system.h"
#include "raft/epoch_table.h"
#include "replog/log_files.h"
#include "runtime/loop.h"

namespace gantry::replog {

class CatchUpReader {
 public:
  struct Options {
    std::int64_t range_bytes = 512 << 10;
    std::int64_t bytes_per_second = 256 << 20;  // for all members together
  };

  CatchUpReader(runtime::Loop& loop, const LogFiles& files, Clock& clock, Options options);
  ~CatchUpReader();
  CatchUpReader(const CatchUpReader&) = delete;
  CatchUpReader& operator=(const CatchUpReader&) = delete;

  // Returns the end of the loaded range that begins at `from`, or nullopt if none is loaded.
  std::optional<LogPosition> bound(LogPosition from) const;
  // Loads a range from the record at `from` up to at most `limit`, which must be written. Runs
  // `done` on the shard when the range is loaded, or after logging a read error. Does nothing if
  // the range is already being loaded.
  void fetch(LogPosition from, LogPosition limit, const raft::EpochTable& epochs,
             std::function<void()> done);
  // Collects a loaded range in its wire format. Returns false if the range has been evicted.
  bool collect(LogPosition from, LogPosition to, std::vector<io::Slice>& out) const;
  // Discards the loaded ranges. Call it after truncating the log.
  void forget();

  // Called with the position of a corrupt or unreadable record that a member needs.
  std::function<void(LogPosition)> on_unreadable;

 private:
  struct Range {
    LogPosition from, to;
    std::string bytes;
  };
  struct Load;
  void run(std::shared_ptr<Load> load);
  std::chrono::milliseconds delay_for(std::int64_t bytes);

  runtime::Loop& loop_;
  const LogFiles& files_;
  Clock& clock_;
  const Options options_;
  std::deque<Range> ranges_;  // newest last
  std::vector<LogPosition> loading_;
  std::vector<std::unique_ptr<runtime::Timer>> delayed_;
  std::int64_t budget_us_ = 0;  // when the rate allows the next read, on the steady clock
  std::uint64_t truncations_ = 0;
  Lifetime lifetime_;
  std::unique_ptr<runtime::TaskRunner> worker_;
};

}  // namespace gantry::replog
