// SPDX-License-Identifier: Apache-2.0
// Lets Apache RocketMQ take over this store's transactions. Writes the offset at which its check
// service starts, and op records for the ended transactions after that offset. Log shard only.
#pragma once

#include "broker/messaging/context.h"
#include "broker/messaging/transaction/transaction_ender.h"

namespace gantry::broker {

// Call before a clean stop. Does nothing unless this broker is the leader and the only voter. The
// records that it appends are committed when the log is synced at shutdown.
void leave_transactions(MessagingContext& context, MessageAppender& appender,
                        const TransactionEnder& ender);

}  // namespace gantry::broker
