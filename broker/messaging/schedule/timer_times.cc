// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/schedule/timer_times.h"

#include <fmt/core.h>

#include <algorithm>
#include <limits>
#include <optional>
#include <string_view>

#include "base/decimal.h"
#include "protocol/properties.h"

namespace gantry::broker {
namespace {

using protocol::ResponseCode;
constexpr std::int64_t kMsPerSecond = 1000;
// A timer that is due within this time counts as due now. This allows for the small difference
// between store time and the wall clock.
constexpr std::int64_t kSameTimeMs = 10;

// Clamps the result, so that later arithmetic cannot overflow.
std::optional<std::int64_t> parse_ms(std::string_view text, std::int64_t unit_ms) {
  std::int64_t value = 0;
  if (!read_decimal(text, value)) return std::nullopt;
  constexpr std::int64_t kFar = std::numeric_limits<std::int64_t>::max() / 4;
  return std::clamp(value, -kFar / unit_ms, kFar / unit_ms) * unit_ms;
}

}  // namespace

std::int64_t timer_out_ms(const config::BrokerConfig& config, std::int64_t deliver_ms) {
  const std::int64_t precision_ms = config.timer_precision_ms;
  const std::int64_t rounded_up = (deliver_ms + precision_ms - 1) / precision_ms * precision_ms;
  return rounded_up - kTimerOutBeforeMs;
}

std::int64_t ms_until_time_of_day(std::string_view properties, const replog::StoreClock& clock) {
  const auto text_of = [&](std::string_view name) {
    return protocol::find_property(properties, name).value_or("");
  };
  const auto deliver_ms = parse_ms(text_of(protocol::property::kTimerDeliverMs), 1);
  if (!deliver_ms || !text_of(protocol::property::kTimerDelaySec).empty() ||
      !text_of(protocol::property::kTimerDelayMs).empty()) {
    return 0;
  }
  const std::int64_t now_ms = clock.time_of_day_ms();
  return *deliver_ms > now_ms + kSameTimeMs ? *deliver_ms - now_ms : 0;
}

std::expected<std::int64_t, Refusal> wait_ms(const config::BrokerConfig& config,
                                             const TimerProperties& timer, std::int64_t wall_ms) {
  if (!config.timer_wheel_enable) {
    return refuse(ResponseCode::kSystemError, Cause::kSwitchedOff,
                  "accurate timer message is not enabled, timerWheelEnable is false");
  }
  std::optional<std::int64_t> wait;
  if (!timer.delay_sec.empty()) {
    wait = parse_ms(timer.delay_sec, kMsPerSecond);
  } else if (!timer.delay_ms.empty()) {
    wait = parse_ms(timer.delay_ms, 1);
  } else if ((wait = parse_ms(timer.deliver_ms, 1))) {
    *wait -= wall_ms;
  }
  if (wait && *wait <= config.timer_max_delay_sec * kMsPerSecond) {
    return std::max<std::int64_t>(*wait, 0);
  }
  return refuse(ResponseCode::kMessageIllegal, Cause::kBadDeliveryTime,
                fmt::format("timer message illegal, the delay time should be a number and not be "
                            "bigger than the max delay {}ms (timerMaxDelaySec)",
                            config.timer_max_delay_sec * kMsPerSecond));
}

}  // namespace gantry::broker
