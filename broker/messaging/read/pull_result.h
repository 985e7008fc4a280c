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
// Returns RocketMQ's name for the status, such as "NO_MESSAGE_IN_QUEUE".
std::string_view pull_status_name(PullStatus status);

struct PullResult {
  PullStatus status = PullStatus::kNoMatchedLogicQueue;
  QueueOffset next_begin, min, max;
  std::string_view records{};  // concatenated; valid until the next read
  SharedBytes block{};         // owns `records` if QueueReader::share() has moved them here
  std::uint32_t messages = 0;
  bool is_uncopied = false;   // `records` is empty, and QueueReader::take_ranges() locates them
  bool lagging = false;       // the records are too old to be in memory
  bool is_offloaded = false;  // the read went to the bucket, not the local CommitLog
  bool has_finished_block = false;
  // A segment stores each queue's records in blocks. This is the size of the last block read.
  std::size_t offloaded_block_bytes = 0;

  // If set, the read returned no messages because this data is not in memory. The caller must fetch
  // it and then read again from `next_begin`.
  std::optional<Missing> missing{};
};

}  // namespace gantry::broker
