// SPDX-License-Identifier: Apache-2.0
// What a broker's /metrics says: RocketMQ 5's families and labels for everything there is, plus
// Gantry's own (`gantry_` prefix). Lag comes from committed offsets, so it is there also while no
// consumer is online.
#pragma once

#include "broker/frontend/http/metric_set.h"

namespace gantry::broker {

extern const MetricSet kBrokerMetrics;

}  // namespace gantry::broker
