// SPDX-License-Identifier: Apache-2.0
// Builds the CHECK_TRANSACTION_STATE request, which asks a producer whether to commit its half
// message. Pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "protocol/command.h"
#include "protocol/record.h"

namespace gantry::broker {

// `half` must name its real topic. The body is the message as it will be delivered, but with the
// half message's position and offset, which the producer sends back.
protocol::Command check_message(const protocol::RecordView& half, std::int32_t checks,
                                std::string_view broker_name);

}  // namespace gantry::broker
