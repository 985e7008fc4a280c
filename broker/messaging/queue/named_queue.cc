// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/queue/named_queue.h"

#include <fmt/core.h>

namespace gantry::broker {

std::optional<NamedQueue> resolve_queue(const MessagingContext& context, std::string_view name) {
  const state::Proposals& tables = context.storage.proposals();
  if (const auto* const topic = tables.find_topic(name)) {
    if (topic->mapping) return NamedQueue{context, name, QueueKind::kStaticTopic, *topic};
    const bool is_retry = protocol::is_retry_topic(name);
    return NamedQueue{context, name, is_retry ? QueueKind::kRetryTopic : QueueKind::kTopic, *topic};
  }
  static const protocol::TopicConfig kLinked{.topic_name = std::string(protocol::kLightPrefix),
                                             .read_queue_nums = 1,
                                             .write_queue_nums = 1,
                                             .attributes = {}};
  if (is_light_queue(context, name))
    return NamedQueue{context, name, QueueKind::kLightQueue, kLinked};
  const auto lite = protocol::split_lite_queue(name);
  if (!lite || tables.find_topic(lite->topic) == nullptr) return std::nullopt;
  return NamedQueue{context, name, QueueKind::kLiteTopic, kLinked};
}

Verdict check_direct_consumer(const NamedQueue& queue) {
  if (queue.kind != QueueKind::kLiteTopic) return {};
  return refuse(protocol::ResponseCode::kTopicNotExist, Cause::kNoTopic,
                fmt::format("{} is a lite topic: subscribe to it with a lite consumer of {}",
                            queue.name, queue.subjects().topic));
}

void delete_linked_queue(const NamedQueue& queue, WhenDone done) {
  const auto [topic, name] =
      protocol::split_lite_queue(queue.name)
          .value_or(protocol::LiteName{state::LiteTable::kLightQueues, queue.name});
  const std::string only(name);
  storage::StoreView& storage = queue.context.storage;
  storage.proposals().delete_lites(topic, {&only, 1}, storage.log().end(),
                                   when_applied(std::move(done)));
}

}  // namespace gantry::broker
