// SPDX-License-Identifier: Apache-2.0
// Turns a committed range of one log file into a segment. Blocks; for a thread of its own.
#pragma once

#include <map>
#include <memory>
#include <stop_token>

#include "base/string_hash.h"
#include "bucket/bucket.h"
#include "index/queue_view.h"
#include "replog/recovery_scan.h"
#include "state/tier_table.h"

namespace gantry::tier {

// Gathered on the log shard, when everything up to `to` has been applied.
struct LogUpload {
  std::string upload;
  LogPosition from, to;
  std::unique_ptr<const replog::LogFiles> files;
  replog::EpochTable epochs;
  struct Topic {
    LogPosition retained_from;
    std::map<std::int32_t, index::QueueView> queues;
  };
  StringMap<Topic> topics;  // the messages of others are left out
  std::size_t memory_bytes = 0;
};

// The segment ends before `to` if its indexes would need more memory.
Result<state::Segment> upload_log(bucket::Bucket& bucket, LogUpload job,
                                  const std::stop_token& stop);

}  // namespace gantry::tier
