// SPDX-License-Identifier: Apache-2.0
// Estimates how many topics fit into a request or a response, without encoding them.
#pragma once

#include <cstddef>

#include "state/topic_table.h"

namespace gantry::broker {

// Slightly overestimates the topic's size in a JSON topic table.
inline std::size_t json_bytes(const protocol::TopicConfig& topic) {
  constexpr std::size_t kFieldsBytes = 160, kAttributeBytes = 6;
  std::size_t bytes = kFieldsBytes + 2 * topic.topic_name.size();
  for (const auto& [key, value] : topic.attributes) {
    bytes += kAttributeBytes + key.size() + value.size();
  }
  if (!topic.mapping) return bytes;
  constexpr std::size_t kMappedQueueBytes = 16;
  return 2 * bytes + topic.mapping->scope.size() + topic.mapping->broker_name.size() +
         kMappedQueueBytes * topic.mapping->curr_id_map.size();
}

// Returns whether the topics fit into `bytes_max` bytes of JSON. It stops counting at that limit,
// so a huge table does not make it slow.
inline bool fit_into(const state::TopicTable& topics, std::size_t bytes_max) {
  std::size_t bytes = 0;
  for (const protocol::TopicConfig* topic : topics.all()) {
    bytes += json_bytes(*topic);
    if (bytes > bytes_max) return false;
  }
  return true;
}

}  // namespace gantry::broker
