// SPDX-License-Identifier: Apache-2.0
// When a popped message is redelivered, and when it is dead-lettered instead, for consumers that
// leave this decision to the broker. Pure functions.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "protocol/subscription_group_config.h"

namespace gantry::broker {

std::int32_t retries_max_of(const protocol::SubscriptionGroupConfig& group);
// Whether a message has used up its retries. Always false if `topic` is a dead-letter topic.
bool must_dead_letter(std::string_view topic, std::int32_t redeliveries, std::int32_t retries_max);

// The delay before each redelivery; the last one repeats. Never empty.
std::vector<std::int64_t> retry_delays_ms(const protocol::GroupRetryPolicy& policy);
// The delay after the failure of a message that has been redelivered `returns` times.
std::int64_t retry_delay_ms(const protocol::SubscriptionGroupConfig& group, std::int32_t returns);

}  // namespace gantry::broker
