// SPDX-License-Identifier: Apache-2.0
// The metrics of quotas. Shard only.
#pragma once

#include "broker/messaging/context.h"
#include "metrics/metrics.h"

namespace gantry::broker {

void collect_quota_metrics(const MessagingContext& context, metrics::Sink& sink);

}  // namespace gantry::broker
