// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/lite/light_queues.h"

#include "protocol/group_topics.h"

namespace gantry::broker {

const protocol::TopicConfig* find_topic_or_light_queue(const MessagingContext& context,
                                                       std::string_view name) {
  if (const auto* const topic = context.storage.proposals().find_topic(name)) return topic;
  static const protocol::TopicConfig kLightQueue{.topic_name = std::string(protocol::kLightPrefix),
                                                 .read_queue_nums = 1,
                                                 .write_queue_nums = 1,
                                                 .attributes = {}};
  return is_light_queue(context, name) ? &kLightQueue : nullptr;
}

bool dispatches_to_light_queues(const MessagingContext& context, std::string_view topic) {
  return context.config.enable_lmq && context.config.enable_multi_dispatch &&
         !protocol::is_retry_topic(topic) && !protocol::is_dlq_topic(topic) &&
         !topic.starts_with(state::kSystemTopicPrefix);
}

}  // namespace gantry::broker
