// SPDX-License-Identifier: Apache-2.0
// Decides where an unacknowledged POP message goes when it cannot stay in its queue. Log shard
// only.
#pragma once

#include "broker/messaging/send/retry_service.h"
#include "state/pop_steps.h"

namespace gantry::broker {

// Stores a copy in a retry topic that the group reads. A message that is consumed in order is
// dead-lettered instead, because later ones would overtake it. The caller then ends the lease.
void relocate_leased(MessagingContext& context, const state::QueueKey& of, LogPosition position,
                     std::int32_t returns, WhenDone done);

}  // namespace gantry::broker
