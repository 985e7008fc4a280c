// SPDX-License-Identifier: Apache-2.0
// The memory use of consumer offsets. Offsets of lite topics and light message queues are only
// counted, because the limit on those queues already budgets for them.
#pragma once

#include <cstddef>
#include <string_view>

#include "memory/estimates.h"
#include "protocol/light_queue.h"

namespace gantry::state {

struct OffsetLoad {
  std::size_t bytes = 0;
  std::size_t of_lites = 0;

  OffsetLoad& operator+=(const OffsetLoad& more) {
    bytes += more.bytes;
    of_lites += more.of_lites;
    return *this;
  }
  OffsetLoad& operator-=(const OffsetLoad& less) {
    bytes -= less.bytes;
    of_lites -= less.of_lites;
    return *this;
  }
  bool operator==(const OffsetLoad&) const = default;
};

// The memory for a group's offsets in `queues` queues of a topic. While a consumer is active, the
// leader also holds a cursor for each offset, and a copy in flight to the log.
inline OffsetLoad load_of(std::string_view group, std::string_view topic, std::size_t queues) {
  constexpr std::size_t kPerTopicBytes = 384, kPerQueueBytes = 256;
  if (queues == 0) return {};
  if (topic.starts_with(protocol::kLightPrefix)) return {.of_lites = queues};
  const std::size_t names = memory::text_bytes(group) + memory::text_bytes(topic);
  return {.bytes = kPerTopicBytes + names + queues * (kPerQueueBytes + 2 * names)};
}

}  // namespace gantry::state
