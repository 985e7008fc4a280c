// SPDX-License-Identifier: Apache-2.0
// Recalls a message that waits for its time: it will not be delivered. Leader only, log shard only.
#pragma once

#include <expected>
#include <functional>
#include <string>
#include <string_view>

#include "broker/common/refusal.h"
#include "broker/messaging/context.h"

namespace gantry::broker {

// Runs once, with the message's unique key when it is recalled.
using WhenRecalled = std::move_only_function<void(std::expected<std::string, Refusal>)>;

// `handle`: what the sender got for it.
void recall_timer(MessagingContext& context, std::string_view topic, std::string_view handle,
                  WhenRecalled done);

}  // namespace gantry::broker
