// SPDX-License-Identifier: Apache-2.0
// A retired topic is not readable (docs/operations/placement.md). It can still get a message: from
// a delay level, a producer that names its queue, or a reset of offsets. Log shard only.
#pragma once

#include <string>

#include "base/work_budget.h"
#include "broker/messaging/context.h"
#include "broker/messaging/lag/lag_service.h"

namespace gantry::broker {

// Returns each retired topic with unconsumed messages to the state `leaving`, in which consumers
// read it. Works in slices, from the topic `next` on, and returns true after the last topic.
bool reopen_retired_topics(MessagingContext& context, LagService& lag, std::string& next,
                           WorkBudget& budget);

}  // namespace gantry::broker
