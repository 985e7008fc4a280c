// SPDX-License-Identifier: Apache-2.0
// The options of a broker for its local store. Private to libs/config.
#pragma once

#include <span>

#include "config/broker_metrics_options.h"

namespace gantry::config {

std::span<const Binding<BrokerConfig>> broker_store_bindings();

}  // namespace gantry::config
