// SPDX-License-Identifier: Apache-2.0
// The filters that every request passes, in order, before its handler runs.
#pragma once

#include <span>

#include "broker/common/refusal.h"
#include "broker/frontend/remoting/requests.h"

namespace gantry::broker {

std::span<const RequestTable::Filter> request_filters();

// Counts the connection toward its user's connection quota. Fails if that exceeds the quota.
Verdict check_connection_quota(RemotingContext& context, Exchange& exchange);

}  // namespace gantry::broker
