// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/offset/offset_by_time.h"

#include "broker/messaging/lite/lite_reader.h"
#include "broker/messaging/offset/queue_bounds.h"

namespace gantry::broker {
namespace {

// Follows the links back from the next known position.
std::optional<std::int64_t> store_time_in_light_queue(MessagingContext& context, LogLookup& lookup,
                                                      std::string_view queue, QueueOffset offset) {
  const state::LiteTopic* const light = context.storage.state().lites().find_queue(queue);
  if (light == nullptr || offset < light->begin() || offset >= light->end()) return std::nullopt;
  auto [at, position] = light->place_behind(offset);
  for (; at > offset; --at.v) {
    const auto previous = lookup.link(position, queue, previous_in);
    if (!previous) return std::nullopt;
    position = *previous;
  }
  return lookup.store_time_ms(position);
}

}  // namespace

std::optional<std::int64_t> store_time_at(MessagingContext& context, LogLookup& lookup,
                                          std::string_view topic, std::int32_t queue_id,
                                          QueueOffset offset) {
  if (is_light_queue(context, topic))
    return store_time_in_light_queue(context, lookup, topic, offset);
  index::ConsumeQueue* queue = context.storage.queues().find(topic, queue_id);
  if (queue == nullptr || offset < queue->min() || offset >= queue->max()) return std::nullopt;
  const auto entry = queue->at(offset);
  if (!entry || entry->blank()) return std::nullopt;
  return lookup.store_time_ms(entry->position);
}

QueueOffset offset_by_time(MessagingContext& context, LogLookup& lookup, std::string_view topic,
                           std::int32_t queue_id, std::int64_t timestamp_ms, Boundary boundary) {
  const auto queue = queue_bounds(context, topic, queue_id);
  if (!queue || queue->max.v == 0) return QueueOffset(0);
  // The first offset whose time is past the boundary: >= timestamp (lower), > timestamp (upper).
  QueueOffset low = queue->min;
  QueueOffset high = queue->max;
  while (low < high) {
    const QueueOffset middle = low + (high - low) / 2;
    // A blank has no time: take the next message's.
    std::optional<std::int64_t> time;
    QueueOffset probe = middle;
    for (; !time && probe < high; ++probe) {
      time = store_time_at(context, lookup, topic, queue_id, probe);
      if (!lookup.complete()) return low;
    }
    const bool past =
        !time || (boundary == Boundary::kLower ? *time >= timestamp_ms : *time > timestamp_ms);
    if (past) {
      high = middle;
    } else {
      low = middle + 1;
    }
  }
  if (boundary == Boundary::kLower) return low;
  return low == queue->min ? QueueOffset(0) : low - 1;
}

}  // namespace gantry::broker
