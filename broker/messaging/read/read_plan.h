// SPDX-License-Identifier: Apache-2.0
// Chooses how to read a queue's records from the CommitLog files. It reads either whole blocks,
// which also serve the topic's other queues and benefit from kernel read-ahead, or runs: byte
// ranges with only the wanted records (docs/adr/0040-reading-along-a-queue.md). It does no I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "broker/messaging/read/message_filter.h"
#include "broker/messaging/read/missing.h"
#include "index/queue_entry.h"

namespace gantry::broker {

struct ReadLimits {
  std::int64_t bytes = 0;
  std::uint32_t count = 0;
};

// In every method, entries.front() must be the next entry to read, and must match the filter.
class ReadPlan {
 public:
  using Entries = std::span<const index::QueueEntry>;

  // `queues` is the topic's queue count. The plan assumes that consumers read all of those queues.
  ReadPlan(const MessageFilter& filter, std::size_t queues) : filter_(filter), queues_(queues) {}

  bool wants(const index::QueueEntry& entry) const {
    return !entry.blank() && filter_.matches(entry.tags_code);
  }
  // Returns the end of a byte range that covers the first entry's record and the matching records
  // that follow it without a gap. Returns nullopt if the caller should read whole blocks of the log
  // file instead: the record is too large, or the range is small and other wanted records lie
  // nearby.
  std::optional<LogPosition> run_end(Entries entries, ReadLimits limits);
  // Returns the parts of the log to load from disk when the first entry's record is not in memory.
  // Read-ahead extends them to at most `ahead` matching records.
  Missing to_fetch(Entries entries, ReadLimits limits, std::size_t ahead) const;

 private:
  bool is_dense(Entries entries) const;
  replog::Log::Missing blocks_for(Entries entries, ReadLimits limits) const;

  const MessageFilter& filter_;
  const std::size_t queues_;
  std::optional<bool> is_dense_;
};

}  // namespace gantry::broker
