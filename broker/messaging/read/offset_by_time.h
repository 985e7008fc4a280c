// SPDX-License-Identifier: Apache-2.0
// Offsets of queues by time. Log shard only.
#pragma once

#include "broker/common/log_lookup.h"
#include "broker/messaging/context.h"

namespace gantry::broker {

// Code 29: the first offset stored at or after `timestamp_ms` (lower), or the last at or before it
// (upper). Matches RocketMQ at both ends of the queue. Valid only once `lookup` is complete.
enum class Boundary : std::uint8_t { kLower, kUpper };
QueueOffset offset_by_time(MessagingContext& context, LogLookup& lookup, std::string_view topic,
                           std::int32_t queue_id, std::int64_t timestamp_ms, Boundary boundary);

// The first message for which `is_past` holds; if there is none, the end of the queue and of the
// log. Within one lookup, equal `question`s must have the same answer. Means nothing until `lookup`
// is complete.
tier::MessagePlace first_message_past(MessagingContext& context, LogLookup& lookup,
                                      std::string_view topic, std::int32_t queue_id,
                                      std::int64_t question, const tier::History::IsPast& is_past);

// nullopt: there is none at that offset, or `lookup` is not complete.
std::optional<tier::MessagePlace> message_at(MessagingContext& context, LogLookup& lookup,
                                             std::string_view topic, std::int32_t queue_id,
                                             QueueOffset offset);

// If the message is offloaded and `lookup` does not wait for it, returns an earlier estimate.
std::optional<std::int64_t> store_time_at(MessagingContext& context, LogLookup& lookup,
                                          std::string_view topic, std::int32_t queue_id,
                                          QueueOffset offset);

}  // namespace gantry::broker
