// SPDX-License-Identifier: Apache-2.0
// Which offsets a queue has, whether it is a topic's, a lite topic's or a light message queue.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "broker/messaging/context.h"
#include "broker/messaging/lite/light_queues.h"

namespace gantry::broker {

struct QueueBounds {
  QueueOffset min, max;
};

// nullopt: nothing was ever written to it.
inline std::optional<QueueBounds> queue_bounds(const MessagingContext& context,
                                               std::string_view topic, std::int32_t queue_id) {
  // Apache RocketMQ may have left files of a light message queue, which are not read.
  const auto* const queue = context.storage.queues().find(topic, queue_id);
  if (queue != nullptr && !is_light_queue(context, topic)) {
    return QueueBounds{queue->min(), queue->max()};
  }
  const auto* const lite =
      queue_id == 0 ? context.storage.state().lites().find_queue(topic) : nullptr;
  if (lite != nullptr) return QueueBounds{lite->begin(), lite->end()};
  return std::nullopt;
}

}  // namespace gantry::broker
