// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/queue/light_queues.h"

#include "protocol/group_topics.h"

namespace gantry::broker {

bool dispatches_to_light_queues(const MessagingContext& context, std::string_view topic) {
  return context.config.enable_lmq && context.config.enable_multi_dispatch &&
         can_feed_light_queues(topic);
}

bool can_feed_light_queues(std::string_view topic) {
  return !protocol::is_retry_topic(topic) && !protocol::is_dlq_topic(topic) &&
         !topic.starts_with(state::kSystemTopicPrefix);
}

}  // namespace gantry::broker
