// SPDX-License-Identifier: Apache-2.0
// Light message queues (LMQ): further queues that point at the records of ordinary topics. A record
// lists its queues in three parallel properties: their names, its offset in each, and the position
// of its predecessor in each. Pure functions.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/types.h"
#include "protocol/lite.h"

namespace gantry::protocol {

// The prefix of light message queues, and of consumer groups that need not be created.
inline constexpr std::string_view kLightPrefix = "%LMQ%";
inline constexpr std::size_t kLightQueueNameBytesMax = 255;
inline constexpr std::size_t kLightQueuesPerMessageMax = 64;

// Returns false for the queue of a lite topic, although it has the same prefix.
inline bool has_light_prefix(std::string_view name) {
  return name.starts_with(kLightPrefix) && !is_lite_queue(name);
}
// A valid name has the prefix, and has no commas or control characters.
bool is_valid_light_queue_name(std::string_view name);

// Returns the distinct items of INNER_MULTI_DISPATCH, except empty ones and those of lite topics.
// Stops after kLightQueuesPerMessageMax + 1 items.
std::vector<std::string_view> light_queue_names(std::string_view list);

struct LightQueueEntry {
  std::string_view queue;
  QueueOffset offset;
  LogPosition previous;  // -1 for the queue's first message
};
// Appends the three properties.
void append_light_queue_entries(std::string& properties, std::span<const LightQueueEntry> entries);
// Empty if the record is in no such queue.
std::vector<LightQueueEntry> light_queue_entries(std::string_view properties);
std::optional<LightQueueEntry> light_queue_entry(std::string_view properties,
                                                 std::string_view queue);

}  // namespace gantry::protocol
