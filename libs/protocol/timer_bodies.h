// SPDX-License-Identifier: Apache-2.0
// A broker's reports on timers (messages with their own delivery time): the bodies of
// GET_TIMER_CHECK_POINT (60), which RocketMQ also keeps in config/timercheck, and of
// GET_TIMER_METRICS (61).
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "base/result.h"
#include "protocol/data_version.h"

namespace gantry::protocol {

// Seven big-endian 8-byte numbers. Older files lack those of `version`.
struct TimerCheckpoint {
  std::int64_t next_ms = 0;               // timers due before it have been delivered
  std::int64_t log_position = 0;          // in RocketMQ's own log of timers
  std::int64_t queue_offset = 0;          // in rmq_sys_wheel_timer: the next timer to schedule
  std::int64_t masters_queue_offset = 0;  // the master's queue_offset
  DataVersion version;

  bool operator==(const TimerCheckpoint&) const = default;

  std::string encode() const;
  static Result<TimerCheckpoint> decode(std::string_view bytes);
};

struct TimerMetrics {
  struct Topic {
    std::int64_t count = 0;         // messages that are not due yet
    std::int64_t timestamp_ms = 0;  // of the last change
    bool operator==(const Topic&) const = default;
  };
  std::map<std::string, Topic, std::less<>> topics;  // wire name: timingCount
  DataVersion data_version;

  bool operator==(const TimerMetrics&) const = default;

  std::string to_json() const;
  static Result<TimerMetrics> from_json(std::string_view body);
};

}  // namespace gantry::protocol
