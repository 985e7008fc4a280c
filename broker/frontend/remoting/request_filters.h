// SPDX-License-Identifier: Apache-2.0
// What happens to a request before its handler, in this order.
#pragma once

#include <optional>
#include <span>

#include "broker/common/refusal.h"
#include "broker/frontend/remoting/requests.h"

namespace gantry::broker {

std::span<const RequestTable::Filter> request_filters();

// Counts the connection for its user. nullopt: it is within the user's limit.
Verdict check_connection_quota(RemotingContext& context, Exchange& exchange);

}  // namespace gantry::broker
