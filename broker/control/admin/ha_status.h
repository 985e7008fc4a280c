// SPDX-License-Identifier: Apache-2.0
// Replication progress, in RocketMQ's terms of master and slaves (code 907). The leader reports all
// members, a follower only itself and the leader. Speeds and times are always 0.
#pragma once

#include "broker/control/context.h"
#include "protocol/ha_runtime_info.h"

namespace gantry::broker {

protocol::HARuntimeInfo ha_status(const BrokerContext& context);

}  // namespace gantry::broker
