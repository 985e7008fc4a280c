// SPDX-License-Identifier: Apache-2.0
// Ends the leases that no acknowledgement can finish any more. They would count as lag, and block
// an ordered queue until their invisible time is over. Leader only, log shard only.
#pragma once

#include "broker/messaging/context.h"
#include "broker/messaging/pop/pop_service.h"

namespace gantry::broker {

// Ends the leases of messages that were purged or deleted. Also discards the leases of a queue
// whose offset a pull consumer has moved, because that consumer has taken over their messages.
void release_gone_leases(MessagingContext& context, PopService& pops);
// The same in slices. Returns true after the last.
bool release_gone_leases(MessagingContext& context, PopService& pops, state::RowCursor& next,
                         WorkBudget& budget);

}  // namespace gantry::broker
