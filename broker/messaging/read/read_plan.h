// SPDX-License-Identifier: Apache-2.0
// Chooses how to read the records of a queue from the log's files: in blocks, which the queues of a
// topic share and the kernel reads ahead, or in exact runs
// (docs/adr/0040-reading-along-a-queue.md). Pure.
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

// In all calls, `entries` begin with the one that is read next, which the filter matches.
class ReadPlan {
 public:
  using Entries = std::span<const index::QueueEntry>;

  // `queues`: how many the topic has. Its consumers are expected to read all of them.
  ReadPlan(const MessageFilter& filter, std::size_t queues) : filter_(filter), queues_(queues) {}

  bool wants(const index::QueueEntry& entry) const {
    return !entry.blank() && filter_.matches(entry.tags_code);
  }
  // Where the run that begins with the first entry ends; nullopt: read that entry through blocks.
  std::optional<LogPosition> run_end(Entries entries, ReadLimits limits);
  // Plans the fetch when the first record is not in memory. Reads ahead up to `ahead` entries.
  Missing to_fetch(Entries entries, ReadLimits limits, std::size_t ahead) const;

 private:
  bool is_dense(Entries entries) const;
  replog::Log::Missing blocks_for(Entries entries, ReadLimits limits) const;

  const MessageFilter& filter_;
  const std::size_t queues_;
  std::optional<bool> is_dense_;
};

}  // namespace gantry::broker
