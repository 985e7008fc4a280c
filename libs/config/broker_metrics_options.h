// SPDX-License-Identifier: Apache-2.0
// The options of a broker that concern its metrics. Private to libs/config.
#pragma once

#include <span>

#include "config/broker_options.h"

namespace gantry::config {

std::span<const Binding<BrokerConfig>> broker_metrics_bindings();

}  // namespace gantry::config
