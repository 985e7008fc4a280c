// SPDX-License-Identifier: Apache-2.0
// Makes a learner a voter when it has caught up: waits as long as something arrives at it, and
// shows how much is missing. Main thread.
#pragma once

#include "cli/common/broker_set.h"
#include "cli/common/context.h"
#include "cli/common/failure.h"

namespace gantry::cli {

// Fails when nothing has arrived for --timeout; it stays a learner then, and this may be repeated.
Outcome promote_when_caught_up(Context& context, const BrokerSet& set, const SetMember& member);

}  // namespace gantry::cli
