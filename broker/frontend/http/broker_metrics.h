// SPDX-License-Identifier: Apache-2.0
// The metrics of /metrics: RocketMQ 5's families and labels, plus Gantry's own (`gantry_` prefix).
// Lag is computed from committed offsets, so it is exported even while no consumer is online.
#pragma once

#include "broker/frontend/http/metric_set.h"

namespace gantry::broker {

extern const MetricSet kBrokerMetrics;

}  // namespace gantry::broker
