// SPDX-License-Identifier: Apache-2.0
// Lets Apache RocketMQ take over this store's transactions. Writes the offset in the half message
// queue from which RocketMQ resumes checking. Transactions after that offset that have already
// ended are marked as ended in RMQ_SYS_TRANS_OP_HALF_TOPIC. Log shard only.
#pragma once

#include "broker/messaging/context.h"
#include "broker/messaging/transaction/transaction_ender.h"

namespace gantry::broker {

// Records in Apache RocketMQ's format which transactions have ended, so that RocketMQ does not
// check them again if it is started on this store. Call it before a clean stop, whose final log
// sync commits the records. Does nothing unless this broker is the leader and the only voter.
void leave_transactions(MessagingContext& context, MessageAppender& appender,
                        const TransactionEnder& ender);

}  // namespace gantry::broker
