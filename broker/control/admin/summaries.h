// SPDX-License-Identifier: Apache-2.0
// Reports the offsets of many topics and the lag of many groups in one response. Call summarize()
// inside look_up(), which loads the log records that it needs. Log shard only.
#pragma once

#include <string>
#include <vector>

#include "broker/common/log_lookup.h"
#include "broker/control/admin/handler_context.h"
#include "protocol/summaries.h"

namespace gantry::broker {

protocol::Summaries summarize(HandlerContext& context, LogLookup& lookup,
                              const std::vector<std::string>& topics,
                              const std::vector<std::string>& groups, bool with_ages);

}  // namespace gantry::broker
