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

// `half` must have the REAL_TOPIC property. The request's body is the message under that topic, but
// with the half message's position and offset, by which the producer's reply identifies it.
protocol::Command check_message(const protocol::RecordView& half, std::int32_t checks,
                                std::string_view broker_name);

}  // namespace gantry::broker
