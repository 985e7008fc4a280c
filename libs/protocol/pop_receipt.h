// SPDX-License-Identifier: Apache-2.0
// The acknowledgements of popped messages: one receipt per message (200051, 200053), or many
// deliveries at once (200151).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace gantry::protocol {

// The field extraInfo, which clients build from the response to their pop.
struct PopReceipt {
  std::int64_t start_offset = 0;  // the queue's first offset in that response
  std::int64_t popped_ms = 0;
  std::int64_t invisible_ms = 0;
  std::int32_t revive_queue_id = 0;

  // Fails with kInvalidArgument unless `text` has the seven or more fields of a receipt.
  static Result<PopReceipt> parse(std::string_view text);
};

// Acknowledges messages of one queue that arrived in one pop response.
struct BatchAck {
  std::string consumer_group, topic;
  std::string retry;  // "0" for the topic itself; "1" or "2" for the group's retry topic
  std::int32_t queue_id = 0;
  std::int32_t revive_queue_id = 0;
  std::int64_t start_offset = 0;
  std::int64_t popped_ms = 0;
  std::int64_t invisible_ms = 0;
  std::string bits;  // Base64; bit i, the lowest first, is the message at start_offset + i

  bool operator==(const BatchAck&) const = default;
  // A pop response has far fewer messages.
  static constexpr std::size_t kMessagesMax = 1024;
  // Fails with kInvalidArgument if `bits` is not Base64 or names more than kMessagesMax messages.
  Result<std::vector<std::int64_t>> offsets() const;
};

struct BatchAckRequest {
  std::string broker_name;
  std::vector<BatchAck> acks;

  bool operator==(const BatchAckRequest&) const = default;
  std::string to_json() const;
  static Result<BatchAckRequest> from_json(std::string_view body);
};

}  // namespace gantry::protocol
