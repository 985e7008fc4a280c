// SPDX-License-Identifier: Apache-2.0
// Whether a record that was read at a position of a client's choice is a message at all. The body
// of a message can look like a record, with any topic and any properties.
#pragma once

#include "broker/messaging/context.h"
#include "protocol/record.h"

namespace gantry::broker {

inline bool is_in_its_queue(MessagingContext& context, const protocol::RecordView& record,
                            LogPosition position) {
  index::ConsumeQueue* const queue = context.storage.queues().find(record.topic, record.queue_id);
  if (queue == nullptr || record.queue_offset < queue->min() || record.queue_offset >= queue->max())
    return false;
  const auto entry = queue->at(record.queue_offset);
  return entry && !entry->blank() && entry->position == position;
}

}  // namespace gantry::broker
