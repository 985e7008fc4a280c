// SPDX-License-Identifier: Apache-2.0
// RocketMQ's rules for topic and group names, with its remarks for response code 29, and the names
// that are derived from others. Pure functions.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "protocol/group_topics.h"

namespace gantry::state {

inline constexpr std::size_t kTopicNameBytesMax = 127;
inline constexpr std::size_t kGroupNameBytesMax = 120;
using protocol::dlq_topic;
using protocol::is_dlq_topic;
using protocol::is_retry_topic;
using protocol::kDlqTopicPrefix;
using protocol::kRetryTopicPrefix;
using protocol::pop_retry_topic;
using protocol::pop_retry_topic_v2;
using protocol::retry_topic;

// Fails with kInvalidArgument, whose message is the remark for the response.
Result<void> validate_topic_name(std::string_view topic);
Result<void> validate_group_name(std::string_view group);
// For the name of a topic or group that may exist already: earlier releases of RocketMQ allowed
// longer ones. `what` is "topic" or "group".
Result<void> validate_known_name(std::string_view what, std::string_view name);

}  // namespace gantry::state
