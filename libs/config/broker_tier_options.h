// SPDX-License-Identifier: Apache-2.0
// The options of a broker for retention per topic and tiered storage. Private to libs/config.
#pragma once

#include <span>

#include "config/broker_metrics_options.h"

namespace gantry::config {

std::span<const Binding<BrokerConfig>> broker_tier_bindings();

}  // namespace gantry::config
