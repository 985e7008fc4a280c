// SPDX-License-Identifier: Apache-2.0
// What a read of a queue needs from the disk before it can continue. Log shard only.
#pragma once

#include <cstdint>
#include <string>
#include <variant>

#include "index/consume_queue.h"
#include "replog/log.h"

namespace gantry::broker {

struct MessagingContext;

struct MissingEntries {
  std::string topic;
  std::int32_t queue_id = 0;
  index::ConsumeQueue::Prefetch prefetch;
};

using Missing = std::variant<replog::Log::Missing, replog::RunsToFetch, MissingEntries>;

// Reads it on another thread, then posts `retry`, unless the log has been closed.
void fetch_missing(MessagingContext& context, Missing missing, replog::LogReader::Retry retry);

}  // namespace gantry::broker
