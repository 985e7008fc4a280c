// SPDX-License-Identifier: Apache-2.0
// Remoting clients address the queues of a static topic by their logical ids, which are unique in
// the cluster. The rest of the broker knows only its own ids.
#pragma once

#include <fmt/core.h>

#include <cstdint>
#include <optional>
#include <string_view>

#include "broker/frontend/remoting/answers.h"
#include "broker/frontend/remoting/requests.h"
#include "broker/messaging/queue/named_queue.h"

namespace gantry::broker {

// Returns null if the request's queue id needs no translation.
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

// Rejects the request and returns nullopt if another broker set has the queue.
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
