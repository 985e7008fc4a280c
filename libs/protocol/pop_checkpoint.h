// SPDX-License-Identifier: Apache-2.0
// Apache RocketMQ's records of popped messages. Gantry reads them when it takes over such a store.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace gantry::protocol {

// Identifies a pop and its queue.
struct PopOfQueue {
  std::string consumer_group, topic;
  std::int32_t queue_id = 0;
  std::int64_t start_offset = 0;
  std::int64_t popped_ms = 0;
};

struct PopCheckpoint {
  PopOfQueue of;
  std::int64_t invisible_ms = 0;
  std::int32_t count = 0;
  std::int32_t bits = 0;                // marks the messages that were already acknowledged
  std::vector<std::int32_t> distances;  // from start_offset, per message; if empty, 0, 1, 2, …

  static Result<PopCheckpoint> from_json(std::string_view body);
};

struct PopAck {
  PopOfQueue of;
  std::int64_t offset = -1;
  std::vector<std::int64_t> offsets;  // set for a batch ack

  static Result<PopAck> from_json(std::string_view body);
};

}  // namespace gantry::protocol
