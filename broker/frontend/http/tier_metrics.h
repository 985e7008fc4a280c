// SPDX-License-Identifier: Apache-2.0
// The metrics of tiered storage. They never read the bucket. Shard only.
#pragma once

#include "broker/messaging/tier/tiering.h"
#include "metrics/metrics.h"

namespace gantry::broker {

void collect_tier_metrics(const Tiering& tiering, metrics::Sink& sink);

}  // namespace gantry::broker
