// SPDX-License-Identifier: Apache-2.0
// The detailed form of a static topic's mapping: the body of code 513, a part of the response to
// 351, and config/topicQueueMapping.json. Gantry supports only mappings that never moved a queue
// (docs/internals/adr/0021-static-topics-have-a-fixed-mapping.md).
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "protocol/topic_config.h"

namespace gantry::protocol {

// A logical queue's part on one broker.
struct LogicQueueMappingItem {
  std::int32_t generation = 0;
  std::int32_t queue_id = 0;
  std::string broker_name;
  std::int64_t logic_offset = 0, start_offset = 0, end_offset = -1;
};

struct TopicQueueMappingDetail {
  TopicQueueMappingInfo info;  // without curr_id_map
  std::map<std::int32_t, std::vector<LogicQueueMappingItem>> hosted_queues;

  static TopicQueueMappingDetail of(const TopicQueueMappingInfo& fixed);
  // Fails with kUnsupported if a queue was remapped, or kInvalidArgument if the parts conflict.
  Result<TopicQueueMappingInfo> fixed_mapping() const;
  std::string to_json() const;
  static Result<TopicQueueMappingDetail> from_json(std::string_view body);
};

struct TopicQueueMappingFile {
  std::map<std::string, TopicQueueMappingDetail, std::less<>> topics;

  std::string to_json() const;
  static Result<TopicQueueMappingFile> from_json(std::string_view body);
};

// Java's TopicConfigAndQueueMapping.
std::string to_json_with_mapping(const TopicConfig& topic);

}  // namespace gantry::protocol
