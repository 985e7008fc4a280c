// SPDX-License-Identifier: Apache-2.0
// Finds the messages of a topic that have a tag. No index of tags is kept, as each message would
// pay for it: the entries of consume queues hold the hash of its tags, and a search walks them from
// the newest message back (docs/internals/formats/consume-queue.md).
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

// The newest ones, newest first, of all queues of a topic; equal hash, not always equal tag. Waits
// for the disk; any thread. A queue that cannot be read is named in the log, and its messages are
// missing. Ends early once `stop` is set.
std::vector<LogPosition> find_tagged(std::vector<QueueView> queues, const TagSearch& search,
                                     const std::atomic<bool>& stop);

}  // namespace gantry::index
