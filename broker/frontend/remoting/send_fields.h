// SPDX-License-Identifier: Apache-2.0
// The header of a send, in either spelling: full names (codes 10 and 324) or single letters (310,
// 320, 325).
#pragma once

#include <cstdint>

#include "base/result.h"
#include "broker/messaging/append/send_request.h"
#include "protocol/command.h"

namespace gantry::broker {

// V3_4_9: a client's own limit of deliveries counts from here on.
inline constexpr std::int32_t kVersionMaxReconsume = 121;

// All but where the client is. kInvalidArgument names the first field that is missing or not a
// number.
Result<SendRequest> read_send(const protocol::CommandView& request);

}  // namespace gantry::broker
