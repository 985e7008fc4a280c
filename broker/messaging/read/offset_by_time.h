// SPDX-License-Identifier: Apache-2.0
// Converts between queue offsets and store times. Log shard only.
#pragma once

#include "broker/common/log_lookup.h"
#include "broker/messaging/context.h"

namespace gantry::broker {

enum class Boundary : std::uint8_t { kLower, kUpper };
// With kLower, returns the first offset stored at or after `timestamp_ms`, or else the queue's end.
// With kUpper, returns the last offset stored at or before it, or else 0, as RocketMQ does.
// The result is valid only if lookup.complete().
QueueOffset offset_by_time(MessagingContext& context, LogLookup& lookup, std::string_view topic,
                           std::int32_t queue_id, std::int64_t timestamp_ms, Boundary boundary);

// Returns the first message for which `is_past` is true. If there is none, returns the queue's end
// offset and the log's committed position. `question` is a cache key: use a different one for each
// predicate within one `lookup`. The result is valid only if lookup.complete() is true.
tier::MessagePlace first_message_past(MessagingContext& context, LogLookup& lookup,
                                      std::string_view topic, std::int32_t queue_id,
                                      std::int64_t question,
                                      const tier::OffloadedMessages::IsPast& is_past);

// Returns nullopt if there is no message at `offset`, or if `lookup` must fetch data first.
std::optional<tier::MessagePlace> message_at(MessagingContext& context, LogLookup& lookup,
                                             std::string_view topic, std::int32_t queue_id,
                                             QueueOffset offset);

// Returns the store time of the message at `offset`. For a message not yet downloaded from the
// bucket, returns an estimate that errs on the early side.
std::optional<std::int64_t> store_time_at(MessagingContext& context, LogLookup& lookup,
                                          std::string_view topic, std::int32_t queue_id,
                                          QueueOffset offset);

}  // namespace gantry::broker
