// SPDX-License-Identifier: Apache-2.0
// Answers GET_BROKER_HA_STATUS: the replication progress in RocketMQ's terms of master and slaves.
// The leader reports all members; a follower reports only itself and the leader. The speed and time
// fields are always 0.
#pragma once

#include "broker/control/context.h"
#include "protocol/ha_runtime_info.h"

namespace gantry::broker {

protocol::HARuntimeInfo ha_status(const BrokerContext& context);

}  // namespace gantry::broker
