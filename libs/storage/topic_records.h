// SPDX-License-Identifier: Apache-2.0
// Reads the system topics of an Apache RocketMQ store during its takeover.
#pragma once

#include <functional>
#include <optional>
#include <string_view>

#include "protocol/record.h"
#include "storage/parts.h"

namespace gantry::storage {

// Calls `visit` for the records of the queue, from `from` on. Waits for the disk.
void for_each_record(Parts& parts, std::string_view topic, std::int32_t queue_id,
                     std::optional<QueueOffset> from,
                     const std::function<void(const protocol::RecordView&)>& visit);

}  // namespace gantry::storage
