// SPDX-License-Identifier: Apache-2.0
// Builds the response to GET_BROKER_RUNTIME_INFO, which mqadmin, the dashboard and
// rocketmq-exporter display. Keys and formats are RocketMQ's. The exporter skips a broker if any
// key that it parses is missing.
#pragma once

#include "broker/common/log_lookup.h"
#include "broker/control/admin/handler_context.h"
#include "protocol/kv_table.h"

namespace gantry::broker {

// Returns the broker's statistics. Discard the result if lookup.complete() is false afterwards: a
// needed log record was not in memory.
protocol::KVTable runtime_info(HandlerContext& context, LogLookup& lookup);

}  // namespace gantry::broker
