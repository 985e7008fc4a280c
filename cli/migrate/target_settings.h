// SPDX-License-Identifier: Apache-2.0
// Compares the configuration of a RocketMQ broker with that of the Gantry set that follows it.
#pragma once

#include "cli/common/broker_settings.h"
#include "client/joining.h"

namespace gantry::cli {

// The values that `target` needs to serve the same clients, and to keep their messages as long and
// as private as `source` does.
client::Settings settings_to_match(const BrokerSettings& source, const BrokerSettings& target);

}  // namespace gantry::cli
