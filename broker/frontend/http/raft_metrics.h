// SPDX-License-Identifier: Apache-2.0
// Metrics of the replicated log and of the broker set, as this member sees them. Shard only.
#pragma once

#include "broker/frontend/http/metric_set.h"

namespace gantry::broker {

void collect_raft_metrics(const MetricSources& sources, metrics::Sink& sink);

}  // namespace gantry::broker
