// SPDX-License-Identifier: Apache-2.0
// The metrics of deduplication. Shard only.
#pragma once

#include "broker/control/admin/handler_context.h"
#include "metrics/metrics.h"

namespace gantry::broker {

void collect_dedup_metrics(const HandlerContext& context, metrics::Sink& sink);

}  // namespace gantry::broker
