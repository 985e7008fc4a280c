// SPDX-License-Identifier: Apache-2.0
// Request and reply: a reply goes straight to the client that waits for it, and is stored as well
// if storeReplyMessageEnable says so. Leader only, log shard only.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "broker/common/refusal.h"
#include "broker/messaging/append/send_request.h"
#include "broker/messaging/context.h"

namespace gantry::broker {

struct ReplySent {
  std::optional<Refusal> undelivered;  // nullopt: the client has it
  // Where it is stored; as RocketMQ says it if it is not.
  std::string message_id = "0";
  std::int32_t queue_id = 0;
  QueueOffset queue_offset;
};

// `done` runs once, when the client has answered or cannot, and the sender's quota allows it. A
// reply that a quota refuses is neither stored nor delivered.
void send_reply(MessagingContext& context, const SendRequest& reply,
                std::move_only_function<void(ReplySent)> done);

}  // namespace gantry::broker
