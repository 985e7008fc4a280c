// SPDX-License-Identifier: Apache-2.0
// Finds the messages of a topic that have a tag. There is no tag index, as every message would pay
// for it. Instead, consume queue entries hold the hash of their message's tags, and a search scans
// them from the newest message back (docs/internals/formats/consume-queue.md).
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/types.h"
#include "index/key_index_entry.h"
#include "index/queue_view.h"

namespace gantry::index {

struct TagSearch {
  std::int64_t tags_code = 0;
  std::size_t max = 0;
  // Only messages in this range of the log.
  LogRange range{LogPosition(0), kLogPositionMax};
};

// Returns the newest matches in all queues of a topic, newest first; they may include hash
// collisions. Waits for the disk; any thread. An unreadable queue is logged and skipped. Returns
// early once `stop` is set.
std::vector<LogPosition> find_tagged(std::vector<QueueView> queues, const TagSearch& search,
                                     const std::atomic<bool>& stop);

}  // namespace gantry::index
