// SPDX-License-Identifier: Apache-2.0
// Decides which messages are plain. A plain message is stored unchanged in the queue that its
// producer names, and is delivered at once. Only plain messages take the prepared path, and
// SendPlanner classifies only the others, so both paths store a message in the same way.
#pragma once

#include "broker/common/stats.h"
#include "broker/messaging/append/client_properties.h"
#include "broker/messaging/append/send_request.h"
#include "protocol/group_topics.h"

namespace gantry::broker {

inline bool is_plain(const SendRequest& send, const ClientProperties& properties) {
  if (!properties.lite.empty() || !properties.light_queues.empty() || properties.transaction ||
      protocol::is_retry_topic(send.topic))
    return false;
  // Delays and priorities do not apply to a batch.
  return send.batch ||
         (properties.delay_level <= 0 && !properties.timer.waits() && !properties.priority);
}

// The type under which a message that is delivered at once is counted.
inline MessageType immediate_type(const SendRequest& send, const ClientProperties& properties) {
  return !send.batch && properties.sharding ? MessageType::kFifo : MessageType::kNormal;
}

}  // namespace gantry::broker
