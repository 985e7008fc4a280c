// SPDX-License-Identifier: Apache-2.0
// Messages by one of their keys, their id or their tag, from all brokers.
#pragma once

#include <expected>
#include <vector>

#include "cli/common/context.h"
#include "cli/common/failure.h"
#include "client/broker.h"

namespace gantry::cli {

// Asks every broker that has the topic, as the messages may be on all of them: page after page,
// until there are `count_max` of each. In the order in which they were stored.
std::expected<std::vector<client::Message>, Failure> query_brokers(
    Context& context, const client::Broker::Query& query);

}  // namespace gantry::cli
