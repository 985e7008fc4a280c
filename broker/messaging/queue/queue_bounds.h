// SPDX-License-Identifier: Apache-2.0
// Finds the offset range of a topic's queue, a lite topic or a light message queue.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>

#include "broker/messaging/context.h"
#include "broker/messaging/queue/light_queues.h"
#include "state/system_topics.h"

namespace gantry::broker {

struct QueueBounds {
  QueueOffset min, max;
  QueueOffset local_min;                       // the messages in [min, local_min) are in the bucket
  const index::ConsumeQueue* local = nullptr;  // null if this member has no such consume queue
};

// The system topics for delayed messages, timers and transactions are never offloaded.
inline bool is_offloaded_topic(std::string_view topic) {
  return topic != state::kScheduleTopic && topic != state::kTimerTopic &&
         topic != state::kTransHalfTopic && topic != state::kTransOpHalfTopic;
}

// What a queue's bounds depend on. It is valid while StoreView::tables_version() and the
// configuration stay the same.
struct QueueLocation {
  const index::ConsumeQueue* local = nullptr;
  QueueOffset start;  // earlier messages have expired
  bool may_be_offloaded = false;
};

inline QueueLocation locate_queue(const MessagingContext& context, std::string_view topic,
                                  std::int32_t queue_id) {
  const state::StateMachine& state = context.storage.state();
  const state::TopicStart* const start = state.topics().start(topic);
  // A light message queue's bounds come from the replicated state. Ignore any consume queue left
  // over from Apache RocketMQ.
  return {is_light_queue(context, topic) ? nullptr : context.storage.queues().find(topic, queue_id),
          start == nullptr ? QueueOffset(0) : start->offset(queue_id),
          state.tier().is_enabled() && is_offloaded_topic(topic) &&
              state.topics().find(topic) != nullptr};
}

// Returns nullopt if nothing was ever written to the queue.
inline std::optional<QueueBounds> queue_bounds(const MessagingContext& context,
                                               std::string_view topic, std::int32_t queue_id,
                                               const QueueLocation& location) {
  const state::StateMachine& state = context.storage.state();
  const index::ConsumeQueue* const queue = location.local;
  QueueBounds bounds;
  bounds.local = queue;
  if (queue != nullptr) {
    // Include damaged consume queue entries in the local range. Reads below local_min go to the
    // bucket, which might not have those messages yet.
    const index::OffsetRange& damage = queue->damage();
    bounds.local_min = damage.empty() ? queue->min() : std::min(queue->min(), damage.from);
    bounds.max = queue->max();
  } else if (const auto* lite = queue_id == 0 ? state.lites().find_queue(topic) : nullptr) {
    return QueueBounds{lite->begin(), lite->end(), lite->begin()};
  }
  // A queue can be empty here because its messages were trimmed before this member received them.
  // Its end offset then comes from the replicated state.
  if (bounds.local_min == bounds.max) {
    const auto& ends = state.topics().queue_ends(topic);
    const auto end = ends.find(queue_id);
    if (end == ends.end() && queue == nullptr) return std::nullopt;
    if (end != ends.end()) bounds.local_min = bounds.max = std::max(bounds.max, end->second);
  }
  bounds.min = std::min(location.start, bounds.max);
  bounds.local_min = std::max(bounds.local_min, bounds.min);
  if (!location.may_be_offloaded) bounds.min = bounds.local_min;
  return bounds;
}

inline std::optional<QueueBounds> queue_bounds(const MessagingContext& context,
                                               std::string_view topic, std::int32_t queue_id) {
  return queue_bounds(context, topic, queue_id, locate_queue(context, topic, queue_id));
}

}  // namespace gantry::broker
