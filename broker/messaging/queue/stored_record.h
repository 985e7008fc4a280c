// SPDX-License-Identifier: Apache-2.0
// Checks that the record at a client-supplied position is a real message. The position could point
// into a message body that imitates a record, with any topic and any properties.
#pragma once

#include "broker/common/log_lookup.h"
#include "broker/messaging/context.h"
#include "protocol/record.h"

namespace gantry::broker {

// Calls `pass` to read local or offloaded messages. If data must be loaded first, calls it again.
inline void look_up_messages(MessagingContext& context,
                             std::move_only_function<void(LogLookup&)> pass,
                             BucketUse use = BucketUse::kRequired) {
  look_up(LogLookup(context.storage.log(), &context.offloaded, use), std::move(pass));
}

inline bool has_topic_retention(const MessagingContext& context) {
  return context.config.topic_retention_enable || context.storage.state().tier().is_enabled();
}

inline bool is_of_deleted_topic(const MessagingContext& context,
                                const protocol::RecordView& record) {
  const state::TopicTable& topics = context.storage.state().topics();
  return topics.find(record.topic) == nullptr ||
         record.position < topics.retained_from(record.topic);
}

// Whether the record has expired or was purged. A deleted topic's records expire only with
// per-topic retention or tiered storage. Without those, they stay readable, as in RocketMQ.
inline bool is_expired(const MessagingContext& context, const protocol::RecordView& record) {
  const state::TopicTable& topics = context.storage.state().topics();
  if (const state::TopicStart* const start = topics.start(record.topic)) {
    return record.position < start->position ||
           record.queue_offset < start->offset(record.queue_id);
  }
  if (!has_topic_retention(context) ||
      context.storage.system_topics().is_system_topic(record.topic)) {
    return false;
  }
  return is_of_deleted_topic(context, record);
}

inline bool is_in_its_queue(MessagingContext& context, const protocol::RecordView& record,
                            LogPosition position) {
  if (is_expired(context, record) || state::is_internal_topic(record.topic)) return false;
  // Forging an offloaded record is impossible: a read from the bucket never starts inside a body.
  if (position < context.storage.log().begin()) {
    return context.storage.state().tier().segment_at(position) != nullptr;
  }
  const index::ConsumeQueue* const queue =
      context.storage.queues().find(record.topic, record.queue_id);
  if (queue == nullptr || record.queue_offset < queue->min() || record.queue_offset >= queue->max())
    return false;
  const auto entry = queue->at(record.queue_offset);
  return entry && !entry->blank() && entry->position == position;
}

}  // namespace gantry::broker
