// SPDX-License-Identifier: Apache-2.0
// Turns a committed range of one log file into a segment. The log decides which records are
// messages, so a corrupt consume queue hides none. Blocks; run it on its own thread.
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
  replog::CommittedLog log;  // the whole log, to verify queue entries
  LogPosition from;
  std::vector<replog::DamagedRange> accepted_losses;
  std::set<LogPosition> repeated;  // see QueueStore::repeated()
  std::size_t memory_bytes = 0;
  struct Topic {
    LogPosition retained_from;
    std::map<std::int32_t, index::QueueView> queues;
  };
  StringMap<Topic> topics{};  // messages of other topics are omitted
  std::string upload{};
  std::optional<LogPosition> to{};  // the end of the segment that it replaces, if any
};

struct FoundDamage {
  std::vector<replog::DamagedRange> log;
  std::map<std::pair<std::string, std::int32_t>, index::OffsetRange> queues;
};

// The segment ends with the file, or earlier if its indexes would need more memory. Fails with
// Cause::kDamagedLog if `damage` must be repaired first. `damage` may also be set on success.
Result<state::Segment> upload_log(bucket::Bucket& bucket, LogUpload job, FoundDamage& damage,
                                  const std::stop_token& stop);

}  // namespace gantry::tier
