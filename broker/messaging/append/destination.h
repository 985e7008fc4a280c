// SPDX-License-Identifier: Apache-2.0
// Finds the queue to which a delayed, timer or transactional message is finally delivered. Its
// topic or group may have been changed or deleted since the send. Leader only, and not while the
// store is being imported. Log shard only.
#pragma once

#include <cstdint>
#include <optional>

#include "broker/messaging/context.h"
#include "storage/real_target.h"

namespace gantry::broker {

// Returns `queue_id` if consumers still read that queue, and otherwise the id of a readable queue.
std::int32_t readable_queue(const protocol::TopicConfig& topic, std::int32_t queue_id);

// Returns `wanted`, with another queue id if consumers no longer read that queue. Returns nullopt
// if the topic was deleted, or if it is the retry topic of a deleted group.
std::optional<storage::RealTarget> find_destination(const MessagingContext& context,
                                                    storage::RealTarget wanted);
// Counts and logs a pending message that is dropped because its topic or group was deleted.
void count_dropped(MessagingContext& context, std::string_view topic);

}  // namespace gantry::broker
