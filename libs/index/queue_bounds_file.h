// SPDX-License-Identifier: Apache-2.0
// The bounds of all consume queues at a clean stop, so that the next start opens no queue file
// (docs/internals/formats/consume-queue.md#bounds-file).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/string_hash.h"
#include "base/types.h"

namespace gantry::index {

inline constexpr std::int32_t kQueueIdMax = 65535;

struct SavedQueue {
  std::int32_t id = 0;
  std::int32_t file_count = 0;
  std::int64_t first_file = 0;  // that file's first byte; the others follow without a gap
  QueueOffset min, max;
};

using SavedTopics = StringMap<std::vector<SavedQueue>>;

// The bounds hold only for a store in this state.
struct StoreStamp {
  LogPosition log_begin, log_applied;
  std::int64_t file_bytes = 0;
};

std::string encode_queue_bounds(const StoreStamp& stamp, const SavedTopics& topics);
// Reads the stamp without verifying it. Returns nullopt if there are too few bytes.
std::optional<StoreStamp> stamp_of_queue_bounds(std::string_view bytes);
// Returns nullopt if the bytes are corrupt or have another stamp.
std::optional<SavedTopics> decode_queue_bounds(const StoreStamp& stamp, std::string_view bytes);

}  // namespace gantry::index
