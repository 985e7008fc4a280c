// SPDX-License-Identifier: Apache-2.0
// Finds the pending timers of an Apache RocketMQ store. Their records are in the same topic as
// Gantry's, and a file records how far they have been delivered. Waits for the disk.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "io/file_system.h"
#include "state/timer_table.h"
#include "storage/parts.h"

namespace gantry::storage {

struct ApacheTimers {
  state::TimerKey delivered;              // all timers up to this one are delivered; 0 if none
  std::vector<TimerEntry> waiting;        // in the order of the log
  std::vector<state::TimerKey> replaced;  // later timers that were rewritten or delivered
};
// Both need queues that have caught up with the log.
Result<ApacheTimers> read_apache_timers(Parts& parts);
// Rebuilds the timer index. If `is_imported`, the state tells what was delivered, not the file.
Result<void> index_apache_timers(Parts& parts, bool is_imported);

// Makes RocketMQ resume with the timer queue's entries from `from` on. Deletes RocketMQ's own timer
// files, which are out of date.
Result<void> leave_timers_to_apache(io::FileSystem& files, const std::string& store_root,
                                    QueueOffset from, std::int64_t now_ms);

}  // namespace gantry::storage
