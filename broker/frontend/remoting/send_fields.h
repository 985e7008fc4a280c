// SPDX-License-Identifier: Apache-2.0
// The header of a send, in either spelling: full names (codes 10 and 324) or single letters (310,
// 320, 325).
#pragma once

#include <cstdint>

#include "base/result.h"
#include "broker/messaging/append/send_request.h"
#include "protocol/command.h"

namespace gantry::broker {

// From this version (V3_4_9) on, the client's own maxReconsumeTimes applies.
inline constexpr std::int32_t kVersionMaxReconsume = 121;

// The caller sets born_host, user and check. kInvalidArgument names the first field that is missing
// or not a number.
Result<SendRequest> read_send(const protocol::CommandView& request);

}  // namespace gantry::broker
