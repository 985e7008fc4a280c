// SPDX-License-Identifier: Apache-2.0
// Builds the configs of automatically created topics: from a template when a client sends to an
// unknown topic, and for a group's retries and dead letters. Pure functions.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/result.h"
#include "protocol/topic_config.h"

namespace gantry::state {

struct InheritOptions {
  std::int32_t default_topic_queue_nums = 4;  // from the request
  std::int32_t topic_sys_flag = 0;
  bool auto_create_topic_enable = true;  // broker setting; if false, TBW102 is not a template
};

// Returns the config that a send to the unknown `topic` creates. `topic_template` is the config of
// the request's defaultTopic. Fails with kInvalidArgument if it may not be used as a template.
Result<protocol::TopicConfig> inherit_topic(const protocol::TopicConfig& topic_template,
                                            std::string_view topic, const InheritOptions& options);

// %RETRY%group and %DLQ%group.
protocol::TopicConfig make_retry_topic(std::string_view group, std::int32_t retry_queue_nums,
                                       std::int32_t topic_sys_flag);
protocol::TopicConfig make_dlq_topic(std::string_view group);

// More queues than any topic needs on one broker, and few enough to list in one response.
inline constexpr std::int32_t kTopicQueuesMax = 10'000;
// Fails with kInvalidArgument if `queues` is negative or above kTopicQueuesMax.
Result<void> validate_queue_nums(std::int32_t queues);

}  // namespace gantry::state
