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

// `half` must have the REAL_TOPIC property; the producer sees the message under that topic. The
// position and offset stay those of `half`, because the producer's reply refers to them.
protocol::Command check_message(const protocol::RecordView& half, std::int32_t checks,
                                std::string_view broker_name);

}  // namespace gantry::broker
