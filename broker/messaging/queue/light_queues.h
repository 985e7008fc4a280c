// SPDX-License-Identifier: Apache-2.0
// The rules of light message queues (docs/internals/adr/0038-light-message-queues.md). These queues
// use the same LiteTable, consumer offset storage and LiteReader as lite topics. Log shard only.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "broker/common/refusal.h"
#include "broker/messaging/context.h"
#include "protocol/light_queue.h"

namespace gantry::broker {

// Whether `name` is a light message queue. Such queues exist without being created. A topic of the
// same name takes precedence.
inline bool is_light_queue(const MessagingContext& context, std::string_view name) {
  return context.config.enable_lmq && protocol::is_valid_light_queue_name(name) &&
         context.storage.proposals().find_topic(name) == nullptr;
}

// Returns the name under which statistics count a topic or group. All light message queues share
// one name, and so do their consumer groups.
inline std::string_view statistics_name(const MessagingContext& context, std::string_view name) {
  const bool is_light = context.config.enable_lmq && protocol::has_light_prefix(name);
  return is_light ? protocol::kLightPrefix : name;
}

// Messages in retry, dead-letter and system topics never enter light message queues, even if their
// properties ask for it.
bool can_feed_light_queues(std::string_view topic);
// Whether new messages of `topic` also enter the light message queues listed in their properties.
bool dispatches_to_light_queues(const MessagingContext& context, std::string_view topic);

// A dispatched message has this property, with digests of its INNER_MULTI_DISPATCH and its topic.
inline constexpr std::string_view kDispatchMark = "__GANTRY_DISPATCHED";
std::string dispatch_mark(std::string_view names, std::string_view topic);
// Whether a message with `mark` has entered the light message queues `names` through a topic other
// than `topic`. A consumer then sends it on, and those queues must not get it twice.
bool was_dispatched(std::string_view mark, std::string_view names, std::string_view topic);

}  // namespace gantry::broker
