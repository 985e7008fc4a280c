// SPDX-License-Identifier: Apache-2.0
// Translates the queue ids of RocketMQ's static topics. Remoting clients use logical ids, which are
// unique in the cluster, while the rest of the broker uses ids that are local to its set.
#pragma once

#include <fmt/core.h>

#include <cstdint>
#include <optional>
#include <string_view>

#include "broker/frontend/remoting/answers.h"
#include "broker/frontend/remoting/requests.h"
#include "broker/messaging/queue/named_queue.h"

namespace gantry::broker {

// Returns the static topic's mapping from logical to local queue ids. Returns null for other
// topics, and if the request says that its queue id is not a logical one (lo=false).
inline const protocol::TopicQueueMappingInfo* mapping_for(const BrokerContext& context,
                                                          const Exchange& exchange,
                                                          std::string_view topic) {
  if (!context.storage.state().topics().has_static_topics()) return nullptr;
  const auto queue = resolve_queue(context, topic);
  if (!queue || queue->kind != QueueKind::kStaticTopic ||
      exchange.request().ext.get("lo") == "false") {
    return nullptr;
  }
  return &*queue->config.mapping;
}

// Translates a static topic's logical queue id to the local one; other ids are returned unchanged.
// Rejects the request and returns nullopt if this broker set does not have the logical queue.
inline std::optional<std::int32_t> own_queue_id(const BrokerContext& context, Exchange& exchange,
                                                std::string_view topic, std::int32_t queue_id) {
  const auto* const mapping = mapping_for(context, exchange, topic);
  if (mapping == nullptr) return queue_id;
  const auto own = mapping->curr_id_map.find(queue_id);
  if (own != mapping->curr_id_map.end()) return own->second;
  exchange.reply(protocol::ResponseCode::kNotLeaderForQueue, Cause::kNoQueue,
                 fmt::format("{}-{} does not exit in request process of current broker {}", topic,
                             queue_id, context.config.broker_name));
  return std::nullopt;
}

}  // namespace gantry::broker
