// SPDX-License-Identifier: Apache-2.0
// Finds messages on all brokers by key, id or tag.
#pragma once

#include <expected>
#include <vector>

#include "cli/common/context.h"
#include "cli/common/failure.h"
#include "client/broker.h"

namespace gantry::cli {

// Queries every broker that has the topic, page by page, for up to `count_max` messages from each.
// Returns them in the order in which they were stored.
std::expected<std::vector<client::Message>, Failure> query_brokers(
    Context& context, const client::Broker::Query& query);

}  // namespace gantry::cli
