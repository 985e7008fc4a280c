// SPDX-License-Identifier: Apache-2.0
// RocketMQ's rules for deleting log files, as pure functions of the configuration, the disk usage
// and the hour of the day.
#pragma once

#include <cstdint>

#include "config/broker_config.h"

namespace gantry::broker {

enum class Reach : std::uint8_t {
  kNothing,  // no files
  kExpired,  // files whose messages are all older than fileReservedTime
  kOldest,   // expired files, or else the oldest file whatever its age
};

// Returns which log files may be deleted now. `used_percent` is the usage of the log's disk,
// negative if unknown. `hour` is local, 0 to 23. `at_any_hour` ignores deleteWhen.
Reach retention_reach(const config::BrokerConfig& config, double used_percent, int hour,
                      bool at_any_hour);
// Whether the disk is so full that messages are rejected.
bool refuses_messages(const config::BrokerConfig& config, double used_percent);

}  // namespace gantry::broker
