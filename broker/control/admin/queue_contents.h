// SPDX-License-Identifier: Apache-2.0
// Lists consume queue entries, to help administrators find a missing message. Log shard only.
#pragma once

#include <cstdint>
#include <expected>
#include <string_view>

#include "broker/common/refusal.h"
#include "broker/control/admin/handler_context.h"
#include "protocol/query_consume_queue.h"

namespace gantry::broker {

// Returns at most `count` entries, starting at offset `from`. If `group` is online, each entry also
// says whether it matches the group's filter.
std::expected<protocol::QueryConsumeQueueResponse, Refusal> queue_contents(
    HandlerContext& context, std::string_view topic, std::int32_t queue_id, QueueOffset from,
    std::int32_t count, std::string_view group);

}  // namespace gantry::broker
