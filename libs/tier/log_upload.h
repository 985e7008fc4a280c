// SPDX-License-Identifier: Apache-2.0
// Turns a committed range of one log file into a segment. The log decides what is a message: a
// corrupt consume queue hides none. Blocks; for a thread of its own.
#pragma once

#include <map>
#include <set>
#include <stop_token>
#include <utility>
#include <vector>

#include "base/string_hash.h"
#include "bucket/bucket.h"
#include "index/queue_view.h"
#include "replog/committed_log.h"
#include "state/tier_table.h"

namespace gantry::tier {

// Gathered on the log shard, when the file of `from` is complete and applied.
struct LogUpload {
  replog::CommittedLog log;  // all of it, to verify queue entries
  LogPosition from;
  std::vector<replog::DamagedRange> accepted_losses;
  std::set<LogPosition> repeated;  // see QueueStore::repeated()
  std::size_t memory_bytes = 0;
  struct Topic {
    LogPosition retained_from;
    std::map<std::int32_t, index::QueueView> queues;
  };
  StringMap<Topic> topics{};  // the messages of others are left out
  std::string upload{};
  std::optional<LogPosition> to{};  // of a segment that it replaces
};

struct FoundDamage {
  std::vector<replog::DamagedRange> log;
  std::map<std::pair<std::string, std::int32_t>, index::OffsetRange> queues;
};

// The segment ends with the file, or earlier if its indexes would need more memory. It fails with
// Cause::kDamagedLog if `damage` must be repaired first. Success may also have found some.
Result<state::Segment> upload_log(bucket::Bucket& bucket, LogUpload job, FoundDamage& damage,
                                  const std::stop_token& stop);

}  // namespace gantry::tier
