// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/append/destination.h"

#include <algorithm>

#include "broker/common/retry_topics.h"
#include "broker/common/stats.h"
#include "logging/log.h"
#include "protocol/group_topics.h"

namespace gantry::broker {

std::int32_t readable_queue(const protocol::TopicConfig& topic, std::int32_t queue_id) {
  if (queue_id < topic.read_queue_nums || topic.read_queue_nums <= 0) return queue_id;
  const std::int32_t queues = std::clamp(topic.write_queue_nums, 1, topic.read_queue_nums);
  return topic.message_type() == "PRIORITY" ? queues - 1 : queue_id % queues;
}

std::optional<storage::RealTarget> find_destination(const MessagingContext& context,
                                                    storage::RealTarget wanted) {
  const state::Proposals& tables = context.storage.proposals();
  const protocol::TopicConfig* const topic = tables.find_topic(wanted.topic);
  if (topic == nullptr) return std::nullopt;
  if (protocol::is_retry_topic(wanted.topic) && !retry_topic_has_group(tables, wanted.topic))
    return std::nullopt;
  wanted.queue_id = readable_queue(*topic, wanted.queue_id);
  return wanted;
}

void count_dropped(MessagingContext& context, std::string_view topic) {
  const bool of_group =
      protocol::is_retry_topic(topic) && !retry_topic_has_group(context.storage.proposals(), topic);
  ++(of_group ? context.stats.dropped_with_group : context.stats.dropped_with_topic);
  static constexpr Logger kDropLog("schedule");
  static RateLimit limit(10000);
  kDropLog.warn(limit, "pending messages are dropped, because their {} was deleted topic={}",
                of_group ? "group" : "topic", topic);
}

}  // namespace gantry::broker
