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

// As in RocketMQ, a timer's TIMER_OUT_MS property is its delivery time minus this value.
inline constexpr std::int64_t kTimerOutBeforeMs = 1000;

// Rounds `deliver_ms` up to a multiple of timerPrecisionMs, and returns the TIMER_OUT_MS for that
// delivery time.
std::int64_t timer_out_ms(const config::BrokerConfig& config, std::int64_t deliver_ms);

// Returns the time left until the wall clock reaches the TIMER_DELIVER_MS in `properties`. Returns
// 0 if that time has come, or if the timer was sent with a relative delay.
std::int64_t ms_until_time_of_day(std::string_view properties, const replog::StoreClock& clock);

// The delay that the client asks for, or 0 if the message is already due. An absolute delivery time
// is compared with `wall_ms`.
std::expected<std::int64_t, Refusal> wait_ms(const config::BrokerConfig& config,
                                             const TimerProperties& timer, std::int64_t wall_ms);

}  // namespace gantry::broker
