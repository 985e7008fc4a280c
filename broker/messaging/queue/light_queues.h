// SPDX-License-Identifier: Apache-2.0
// The rules of light message queues (docs/adr/0038-light-message-queues.md). They share the table,
// the offsets and the reader of lite topics. Log shard only.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "broker/common/refusal.h"
#include "broker/messaging/context.h"
#include "protocol/light_queue.h"

namespace gantry::broker {

// A light message queue exists even when empty. A topic of the same name takes precedence.
inline bool is_light_queue(const MessagingContext& context, std::string_view name) {
  return context.config.enable_lmq && protocol::is_valid_light_queue_name(name) &&
         context.storage.proposals().find_topic(name) == nullptr;
}

// Statistics have one entry for all of these queues, and one for all of their groups.
inline std::string_view statistics_name(const MessagingContext& context, std::string_view name) {
  const bool is_light = context.config.enable_lmq && protocol::has_light_prefix(name);
  return is_light ? protocol::kLightPrefix : name;
}

// Retries and dead letters do not enter the queues that they name.
bool can_feed_light_queues(std::string_view topic);
// Whether new messages of this topic go to the queues that they name.
bool dispatches_to_light_queues(const MessagingContext& context, std::string_view topic);

}  // namespace gantry::broker
