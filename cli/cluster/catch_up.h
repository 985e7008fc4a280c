// SPDX-License-Identifier: Apache-2.0
// Promotes a learner to a voter once it has caught up. Waits as long as the learner makes progress,
// and shows how much it still lacks. Main thread.
#pragma once

#include "cli/common/broker_set.h"
#include "cli/common/context.h"
#include "cli/common/failure.h"

namespace gantry::cli {

// Fails if the learner receives nothing for --timeout. It then stays a learner, and a retry is
// safe.
Outcome promote_when_caught_up(Context& context, const BrokerSet& set, const SetMember& member);

}  // namespace gantry::cli
