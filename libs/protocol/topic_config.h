// SPDX-License-Identifier: Apache-2.0
// TopicConfig and the bodies that carry topic configs: the table of codes 21 and 103, the list of
// code 18. Plain values; no thread rules.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/ascii.h"
#include "base/result.h"
#include "protocol/data_version.h"
#include "protocol/topic_queue_mapping.h"

namespace gantry::protocol {

// Bits of TopicConfig::perm and QueueData::perm.
inline constexpr std::int32_t kPermInherit = 1;
inline constexpr std::int32_t kPermWrite = 2;
inline constexpr std::int32_t kPermRead = 4;
inline constexpr std::int32_t kPermPriority = 8;

// Bits of topicSysFlag.
inline constexpr std::int32_t kTopicSysFlagUnit = 1;
inline constexpr std::int32_t kTopicSysFlagUnitSub = 2;
inline constexpr std::int32_t kTopicSysFlagDedup = 1 << 16;  // Gantry's own, only in routes

inline constexpr std::string_view kDedupAttribute = "dedup";

enum class TopicFilterType : std::uint8_t { kSingleTag = 0, kMultiTag = 1 };
std::string_view topic_filter_type_name(TopicFilterType type);  // "SINGLE_TAG", "MULTI_TAG"
Result<TopicFilterType> topic_filter_type_from_name(std::string_view name);

struct TopicConfig {
  std::string topic_name;
  std::int32_t read_queue_nums = 16;
  std::int32_t write_queue_nums = 16;
  std::int32_t perm = kPermRead | kPermWrite;
  TopicFilterType topic_filter_type = TopicFilterType::kSingleTag;
  std::int32_t topic_sys_flag = 0;
  bool order = false;
  std::map<std::string, std::string, std::less<>> attributes;  // keys without the leading '+'
  SharedQueueMapping mapping{};  // of a static topic; not part of the JSON form

  bool operator==(const TopicConfig&) const = default;

  // The topic's message type, such as "FIFO" or "LITE". Empty if it is not set.
  std::string_view message_type() const {
    const auto type = attributes.find("message.type");
    return type == attributes.end() ? std::string_view() : type->second;
  }
  bool has_lites() const { return message_type() == "LITE"; }
  bool deduplicates() const {
    const auto found = attributes.find(kDedupAttribute);
    return found != attributes.end() && is_true(found->second);
  }
  std::int32_t sys_flag_in_route() const {
    return (topic_sys_flag & ~kTopicSysFlagDedup) | (deduplicates() ? kTopicSysFlagDedup : 0);
  }

  std::string to_json() const;
  static Result<TopicConfig> from_json(std::string_view body);
};

// Java: TopicConfigAndMappingSerializeWrapper. The detail map of static topics is always written
// as {} and ignored on read: only RocketMQ's slaves need it.
struct TopicConfigTable {
  std::map<std::string, TopicConfig, std::less<>> topics;
  DataVersion data_version;
  DataVersion mapping_data_version;
  std::map<std::string, TopicQueueMappingInfo, std::less<>> mapping_infos;  // by topic

  bool operator==(const TopicConfigTable&) const = default;

  std::string to_json() const;
  static Result<TopicConfigTable> from_json(std::string_view body);
};

// Body of code 18.
struct TopicConfigList {
  std::vector<TopicConfig> configs;

  bool operator==(const TopicConfigList&) const = default;

  std::string to_json() const;
  static Result<TopicConfigList> from_json(std::string_view body);
};

}  // namespace gantry::protocol
