// SPDX-License-Identifier: Apache-2.0
// Collects the metrics of quotas. Log shard only.
#pragma once

#include "broker/control/admin/handler_context.h"
#include "metrics/metrics.h"

namespace gantry::broker {

void collect_quota_metrics(const HandlerContext& context, metrics::Sink& sink);

}  // namespace gantry::broker
