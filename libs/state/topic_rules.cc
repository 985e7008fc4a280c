// SPDX-License-Identifier: Apache-2.0
#include "state/topic_rules.h"

#include <fmt/core.h>

#include <algorithm>

#include "state/name_rules.h"
#include "state/system_topics.h"

namespace gantry::state {
namespace {

std::unexpected<Error> refuse_topic(std::string remark) {
  return make_error(ErrorCode::kInvalidArgument, std::move(remark));
}

}  // namespace

Result<protocol::TopicConfig> inherit_topic(const protocol::TopicConfig& topic_template,
                                            std::string_view topic, const InheritOptions& options) {
  // RocketMQ applies the switch only to TBW102, so any client can get around it.
  if ((topic_template.perm & protocol::kPermInherit) == 0 || !options.auto_create_topic_enable) {
    return refuse_topic(
        fmt::format("topic {} may not be created from {}", topic, topic_template.topic_name));
  }
  protocol::TopicConfig config;
  config.topic_name = std::string(topic);
  config.write_queue_nums =
      std::max(0, std::min(options.default_topic_queue_nums, topic_template.write_queue_nums));
  config.read_queue_nums = config.write_queue_nums;
  config.perm = topic_template.perm & ~protocol::kPermInherit;
  config.topic_sys_flag = options.topic_sys_flag;
  config.topic_filter_type = topic_template.topic_filter_type;
  return config;
}

protocol::TopicConfig make_retry_topic(std::string_view group, std::int32_t retry_queue_nums,
                                       std::int32_t topic_sys_flag) {
  protocol::TopicConfig config;
  config.topic_name = retry_topic(group);
  config.read_queue_nums = retry_queue_nums;
  config.write_queue_nums = retry_queue_nums;
  config.topic_sys_flag = topic_sys_flag;
  return config;
}

protocol::TopicConfig make_dlq_topic(std::string_view group) {
  protocol::TopicConfig config;
  config.topic_name = dlq_topic(group);
  config.read_queue_nums = 1;
  config.write_queue_nums = 1;
  return config;
}

Result<void> validate_queue_nums(std::int32_t queues) {
  if (queues >= 0 && queues <= kTopicQueuesMax) return {};
  return refuse_topic(
      fmt::format("a topic has 0 to {} queues on a broker, not {}", kTopicQueuesMax, queues));
}

}  // namespace gantry::state
