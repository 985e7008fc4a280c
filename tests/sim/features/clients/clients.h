// SPDX-License-Identifier: Apache-2.0
// The simulated applications. Each function runs in a fiber until the workload is over. The
// clients' objects are never destroyed, because their other fibers may still refer to them.
#pragma once

#include "tests/sim/features/ledger.h"

namespace gantry::featuresim {

// `number` selects one of kOrderKeys.
void run_producer(Workload& workload, Ledger& ledger, const Topic& topic, std::size_t number);
void run_pull_consumer(Workload& workload, Ledger& ledger, const Group& group);
// A deployment of the group that only sends heartbeats, without the group's topic.
void run_consumer_of_another_topic(const Workload& workload, const Group& group);
// By remoting or gRPC. A group may have several.
void run_pop_consumer(Workload& workload, Ledger& ledger, const Group& group, int number);
// A user who may do everything except with the secret topic, and who tries to get at that.
void run_intruder(Workload& workload, Ledger& ledger);
// A consumer of kBannedGroup, which asks each set in the routes for messages and for its mode.
void run_banned_consumer(const Workload& workload);

// A consumer's listener. False: it has failed, and wants the message again.
bool process(const Workload& workload, const Group& group, Message& message, Dice& dice);

}  // namespace gantry::featuresim
