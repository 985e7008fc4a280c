// SPDX-License-Identifier: Apache-2.0
// Locks queues for an orderly consumer, for a lease that each further call renews. A lock is valid
// when it is committed, so that the next leader knows it. Leader only, log shard only.
#pragma once

#include <expected>
#include <functional>
#include <string>
#include <vector>

#include "broker/common/refusal.h"
#include "broker/messaging/context.h"
#include "protocol/message_queue.h"

namespace gantry::broker {

struct QueuesOfClient {
  std::string group;
  std::string client;
  std::vector<protocol::MessageQueue> queues;
};

// `done` gets the queues that the client holds now.
using WhenLocked =
    std::move_only_function<void(std::expected<std::vector<protocol::MessageQueue>, Refusal>)>;
void lock_queues(MessagingContext& context, const QueuesOfClient& wanted, WhenLocked done);
void unlock_queues(MessagingContext& context, const QueuesOfClient& held, WhenDone done);

}  // namespace gantry::broker
