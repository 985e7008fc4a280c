// SPDX-License-Identifier: Apache-2.0
// Reports the load of many groups in one response, for autoscaling. It never waits for the disk or
// for a count. Log shard only.
#pragma once

#include <expected>
#include <span>
#include <string_view>

#include "broker/common/refusal.h"
#include "broker/control/admin/handler_context.h"
#include "protocol/summaries.h"

namespace gantry::broker {

// `topics` and `groups` are the names in `asked` whose permissions have been checked.
std::expected<protocol::Summaries, Refusal> group_loads(HandlerContext& context,
                                                        const protocol::SummariesHeader& asked,
                                                        std::span<const std::string_view> topics,
                                                        std::span<const std::string_view> groups);

}  // namespace gantry::broker
