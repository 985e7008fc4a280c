// SPDX-License-Identifier: Apache-2.0
// Each consumer group's own topics: retry topics for redeliveries, and the dead-letter topic for
// messages that the group has failed to consume too often.
#pragma once

#include <string>
#include <string_view>

namespace gantry::protocol {

inline constexpr std::string_view kRetryTopicPrefix = "%RETRY%";
inline constexpr std::string_view kDlqTopicPrefix = "%DLQ%";

// Tools read with this group. It has no progress, so it gets no metrics.
inline constexpr std::string_view kToolsGroup = "TOOLS_CONSUMER";

inline bool is_retry_topic(std::string_view topic) { return topic.starts_with(kRetryTopicPrefix); }
inline bool is_dlq_topic(std::string_view topic) { return topic.starts_with(kDlqTopicPrefix); }
inline std::string retry_topic(std::string_view group) {
  return std::string(kRetryTopicPrefix).append(group);
}
// POP has one retry topic per group and topic. The v2 name is RocketMQ's with enableRetryTopicV2.
// For a light message queue, a digest replaces each name that cannot be part of a topic's name.
std::string pop_retry_topic(std::string_view group, std::string_view topic);
std::string pop_retry_topic_v2(std::string_view group, std::string_view topic);
// If `topic` is a POP retry topic of the group, returns the original topic; otherwise `topic`.
std::string_view popped_topic(std::string_view group, std::string_view topic);
// Converts a client's name of a POP retry topic, which has no digests, into the stored name. Other
// names are returned unchanged.
std::string stored_pop_topic(std::string_view group, std::string_view named);
inline std::string dlq_topic(std::string_view group) {
  return std::string(kDlqTopicPrefix).append(group);
}

}  // namespace gantry::protocol
