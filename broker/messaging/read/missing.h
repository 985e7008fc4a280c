// SPDX-License-Identifier: Apache-2.0
// The data that a queue read must first fetch from the disk or the bucket. Log shard only.
#pragma once

#include <cstdint>
#include <string>
#include <variant>

#include "index/consume_queue.h"
#include "replog/log.h"
#include "tier/segment_format.h"

namespace gantry::broker {

struct MessagingContext;

struct MissingEntries {
  std::string topic;
  std::int32_t queue_id = 0;
  index::ConsumeQueue::Prefetch prefetch;
};

using Missing =
    std::variant<replog::Log::Missing, replog::RunsToFetch, MissingEntries, tier::Piece>;

// Loads `missing` on another thread, then posts `fetched` to the shard unless the log has been
// closed. `fetched` gets an error only if a download from the bucket fails; after a read from the
// local disk, it always gets success.
void fetch_missing(MessagingContext& context, Missing missing,
                   std::move_only_function<void(const Result<void>&)> fetched);

}  // namespace gantry::broker
