// SPDX-License-Identifier: Apache-2.0
// When a message with a delivery time of its own (a timer) is due, by RocketMQ's rules.
#pragma once

#include <cstdint>
#include <expected>
#include <string_view>

#include "broker/common/refusal.h"
#include "broker/messaging/append/client_properties.h"
#include "config/broker_config.h"
#include "replog/store_clock.h"

namespace gantry::broker {

// delivery time == TIMER_OUT_MS + kTimerOutBeforeMs
inline constexpr std::int64_t kTimerOutBeforeMs = 1000;

// The TIMER_OUT_MS of a message that is due at `deliver_ms`, which is rounded up to
// timerPrecisionMs.
std::int64_t timer_out_ms(const config::BrokerConfig& config, std::int64_t deliver_ms);

// How long a timer with these stored properties still has to wait for its time of day. 0: that time
// has come, or the timer has a delay instead.
std::int64_t ms_until_time_of_day(std::string_view properties, const replog::StoreClock& clock);

// The delay that the client asks for, or 0 if the message is already due. An absolute delivery time
// is compared with `wall_ms`.
std::expected<std::int64_t, Refusal> wait_ms(const config::BrokerConfig& config,
                                             const TimerProperties& timer, std::int64_t wall_ms);

}  // namespace gantry::broker
