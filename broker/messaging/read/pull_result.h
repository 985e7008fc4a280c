// SPDX-License-Identifier: Apache-2.0
// The result of reading a queue.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "base/shared_bytes.h"
#include "base/types.h"
#include "broker/messaging/read/missing.h"

namespace gantry::broker {

enum class PullStatus : std::uint8_t {
  kFound,
  kNoMatchedMessage,
  kMessageWasRemoving,
  kNoMatchedLogicQueue,
  kNoMessageInQueue,
  kOffsetTooSmall,
  kOffsetOverflowOne,
  kOffsetOverflowBadly,
  kOffsetFoundNull,
  kOffsetReset,
};
std::string_view pull_status_name(PullStatus status);  // RocketMQ's, e.g. "NO_MESSAGE_IN_QUEUE"

struct PullResult {
  PullStatus status = PullStatus::kNoMatchedLogicQueue;
  QueueOffset next_begin, min, max;
  std::string_view records;  // concatenated; valid until the next read
  SharedBytes block;         // holds exactly the records, if they are worth sharing
  std::uint32_t messages = 0;
  bool lagging = false;       // the records are too old to be in memory
  bool is_offloaded = false;  // reads blocks of the bucket
  bool has_finished_block = false;
  std::size_t offloaded_block_bytes = 0;  // the size of the last block read
  std::int64_t oldest_store_ms = 0;       // of the first message

  // Fetch this, then read again from `next_begin`: the messages before it are not wanted. Nothing
  // else is set.
  std::optional<Missing> missing;
};

}  // namespace gantry::broker
