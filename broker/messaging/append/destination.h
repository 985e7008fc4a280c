// SPDX-License-Identifier: Apache-2.0
// Where a message goes after it has waited. Its topic or group may have been changed or deleted
// meanwhile. Leader only, and not while the store is being imported. Log shard only.
#pragma once

#include <cstdint>
#include <optional>

#include "broker/messaging/context.h"
#include "storage/real_target.h"

namespace gantry::broker {

// `queue_id` if consumers still read that queue, and otherwise one that they read.
std::int32_t readable_queue(const protocol::TopicConfig& topic, std::int32_t queue_id);

// nullopt: the topic, or the group of a retry topic, has been deleted.
std::optional<storage::RealTarget> find_destination(const MessagingContext& context,
                                                    storage::RealTarget wanted);
// Counts and logs a message for which there is no destination.
void count_dropped(MessagingContext& context, std::string_view topic);

}  // namespace gantry::broker
