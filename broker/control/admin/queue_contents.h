// SPDX-License-Identifier: Apache-2.0
// The entries of a queue, for people who are looking for a missing message. Log shard only.
#pragma once

#include <cstdint>
#include <expected>
#include <string_view>

#include "broker/common/refusal.h"
#include "broker/control/admin/handler_context.h"
#include "protocol/query_consume_queue.h"

namespace gantry::broker {

// At most `count` entries from `from` on, and, if `group` is online, whether it would get them.
std::expected<protocol::QueryConsumeQueueResponse, Refusal> queue_contents(
    HandlerContext& context, std::string_view topic, std::int32_t queue_id, QueueOffset from,
    std::int32_t count, std::string_view group);

}  // namespace gantry::broker
