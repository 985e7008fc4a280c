// SPDX-License-Identifier: Apache-2.0
// A message property that records when this run sent the message, by this process's clock.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/decimal.h"

namespace gantry::cli {

inline constexpr std::string_view kArrivalMark = "BENCH_SENT";

inline std::string arrival_mark(std::string_view prefix,
                                std::chrono::steady_clock::time_point sent) {
  const auto us =
      std::chrono::duration_cast<std::chrono::microseconds>(sent.time_since_epoch()).count();
  return std::string(prefix) + std::to_string(us);
}

// Returns the time since the message was sent, or nullopt if this run did not send it.
inline std::optional<std::chrono::microseconds> since_mark(
    std::string_view prefix, std::string_view mark, std::chrono::steady_clock::time_point now) {
  if (!mark.starts_with(prefix)) return std::nullopt;
  mark.remove_prefix(prefix.size());
  std::int64_t us = 0;
  if (!read_decimal(mark, us)) return std::nullopt;
  return std::chrono::duration_cast<std::chrono::microseconds>(now.time_since_epoch()) -
         std::chrono::microseconds(us);
}

}  // namespace gantry::cli
