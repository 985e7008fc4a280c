// SPDX-License-Identifier: Apache-2.0
// How far the members of the broker set are, as RocketMQ's tools show a master and its slaves
// (code 907). The leader knows all of them, any other member only itself and the leader. Speeds and
// times are not measured, and 0.
#pragma once

#include "broker/control/context.h"
#include "protocol/ha_runtime_info.h"

namespace gantry::broker {

protocol::HARuntimeInfo ha_status(const BrokerContext& context);

}  // namespace gantry::broker
