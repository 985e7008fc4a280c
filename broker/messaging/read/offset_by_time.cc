// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/read/offset_by_time.h"

#include "base/saturating.h"
#include "broker/messaging/queue/named_queue.h"
#include "broker/messaging/queue/queue_bounds.h"
#include "broker/messaging/read/lite_reader.h"

namespace gantry::broker {
namespace {

// Finds a message of a lite topic or light message queue. It starts at a later message whose
// position is known, and follows each record's link to its predecessor.
std::optional<LogPosition> position_in_linked_queue(MessagingContext& context, LogLookup& lookup,
                                                    std::string_view queue, QueueOffset offset) {
  auto [at, position] = context.storage.state().lites().find_queue(queue)->place_behind(offset);
  for (; at > offset; --at.v) {
    const auto previous = lookup.link(position, queue, previous_in);
    if (!previous) return std::nullopt;
    position = *previous;
  }
  return position;
}

// Returns the first readable message with an offset in [from, to).
std::optional<tier::MessagePlace> first_message_in(MessagingContext& context, LogLookup& lookup,
                                                   std::string_view topic, std::int32_t queue_id,
                                                   QueueOffset from, QueueOffset to) {
  for (; from < to; ++from) {
    const auto message = message_at(context, lookup, topic, queue_id, from);
    if (message || !lookup.complete()) return message;
  }
  return std::nullopt;
}

}  // namespace

std::optional<tier::MessagePlace> message_at(MessagingContext& context, LogLookup& lookup,
                                             std::string_view topic, std::int32_t queue_id,
                                             QueueOffset offset) {
  const auto queue = queue_bounds(context, topic, queue_id);
  if (!queue || offset < queue->min || offset >= queue->max) return std::nullopt;
  if (offset < queue->local_min) {
    const auto message = lookup.find_offloaded(
        {std::string(topic), queue_id, "at", offset.v}, [&](tier::OffloadedMessages& bucket) {
          return bucket.message_from(topic, queue_id, offset);
        });
    return message && message->offset == offset ? message : std::nullopt;
  }
  std::optional<LogPosition> position;
  // The records of a lite topic or light message queue form a linked list. Walk that list, unless
  // the queue still has a consume queue written by Apache RocketMQ.
  if (const auto named = resolve_queue(context, topic);
      named && named->is_linked() && queue->local == nullptr) {
    position = position_in_linked_queue(context, lookup, topic, offset);
  } else if (queue->local != nullptr) {
    const auto entry = queue->local->at(offset);
    if (entry && !entry->blank()) position = entry->position;
  }
  const auto store_ms = position ? lookup.store_time_ms(*position) : std::nullopt;
  if (!store_ms) return std::nullopt;
  return tier::MessagePlace{offset, *position, *store_ms};
}

std::optional<std::int64_t> store_time_at(MessagingContext& context, LogLookup& lookup,
                                          std::string_view topic, std::int32_t queue_id,
                                          QueueOffset offset) {
  if (const auto message = message_at(context, lookup, topic, queue_id, offset))
    return message->store_ms;
  const auto queue = queue_bounds(context, topic, queue_id);
  if (!queue || offset < queue->min || offset >= queue->local_min) return std::nullopt;
  return context.offloaded.estimate_store_ms(topic, queue_id, offset);
}

tier::MessagePlace first_message_past(MessagingContext& context, LogLookup& lookup,
                                      std::string_view topic, std::int32_t queue_id,
                                      std::int64_t question,
                                      const tier::OffloadedMessages::IsPast& is_past) {
  const QueueBounds queue = queue_bounds(context, topic, queue_id).value_or(QueueBounds());
  tier::MessagePlace found{queue.max, context.storage.log().committed()};
  QueueOffset low = queue.local_min;
  QueueOffset high = queue.max;
  while (low < high) {
    const QueueOffset middle = low + (high - low) / 2;
    // If the offset `middle` has no readable message, compare the next message instead.
    const auto message = first_message_in(context, lookup, topic, queue_id, middle, high);
    if (!message && !lookup.complete()) return found;
    if (message && !is_past(message->position, message->store_ms)) {
      low = middle + 1;
      continue;
    }
    if (message) found = *message;
    high = middle;
  }
  found.offset = low;
  if (low > queue.local_min || queue.min == queue.local_min) return found;
  auto offloaded = lookup.find_offloaded(
      {std::string(topic), queue_id, "past", question},
      [&](tier::OffloadedMessages& bucket) { return bucket.first_past(topic, queue_id, is_past); });
  if (!offloaded || offloaded->offset >= low) return found;
  offloaded->offset = std::max(offloaded->offset, queue.min);
  return *offloaded;
}

QueueOffset offset_by_time(MessagingContext& context, LogLookup& lookup, std::string_view topic,
                           std::int32_t queue_id, std::int64_t timestamp_ms, Boundary boundary) {
  const auto queue = queue_bounds(context, topic, queue_id);
  if (!queue || queue->max.v == 0) return QueueOffset(0);
  const std::int64_t past_ms =
      saturating_add(timestamp_ms, std::int64_t{boundary == Boundary::kUpper});
  const auto is_past = [past_ms](LogPosition, std::int64_t store_ms) {
    return store_ms >= past_ms;
  };
  const QueueOffset past =
      first_message_past(context, lookup, topic, queue_id, past_ms, is_past).offset;
  if (boundary == Boundary::kLower) return past;
  return past == queue->min ? QueueOffset(0) : past - 1;
}

}  // namespace gantry::broker
