// SPDX-License-Identifier: Apache-2.0
// The table of code 28: what mqadmin, the dashboard and the exporter show of a broker. Keys and
// formats are RocketMQ's; the exporter gives up on a broker when one it parses is missing.
#pragma once

#include "broker/common/log_lookup.h"
#include "broker/control/admin/handler_context.h"
#include "protocol/kv_table.h"

namespace gantry::broker {

// A pass of look_up().
protocol::KVTable runtime_info(HandlerContext& context, LogLookup& lookup);

}  // namespace gantry::broker
