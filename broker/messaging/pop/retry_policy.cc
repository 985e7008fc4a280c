// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/pop/retry_policy.h"

#include <algorithm>
#include <array>

#include "protocol/group_topics.h"

namespace gantry::broker {
namespace {

constexpr std::array<std::int64_t, 18> kUsualDelaySeconds = {
    1, 5, 10, 30, 60, 120, 180, 240, 300, 360, 420, 480, 540, 600, 1200, 1800, 3600, 7200};

}  // namespace

std::int32_t retries_max_of(const protocol::SubscriptionGroupConfig& group) {
  return std::max(group.retry_max_times, 0);
}

bool must_dead_letter(std::string_view topic, std::int32_t redeliveries, std::int32_t retries_max) {
  return redeliveries > retries_max && !protocol::is_dlq_topic(topic);
}

std::vector<std::int64_t> retry_delays_ms(const protocol::GroupRetryPolicy& policy) {
  std::vector<std::int64_t> delays;
  if (policy.type == protocol::GroupRetryPolicyType::kExponential) {
    const auto [first, longest, factor] =
        policy.exponential.value_or(protocol::ExponentialRetryPolicy());
    delays.push_back(std::max<std::int64_t>(first, 1));
    while (factor > 1 && delays.back() < longest) {
      delays.push_back(delays.back() > longest / factor ? longest : delays.back() * factor);
    }
  } else if (policy.customized && !policy.customized->next_ms.empty()) {
    delays = policy.customized->next_ms;
  } else {
    for (const std::int64_t seconds : kUsualDelaySeconds) delays.push_back(seconds * 1000);
  }
  return delays;
}

std::int64_t retry_delay_ms(const protocol::SubscriptionGroupConfig& group, std::int32_t returns) {
  const std::vector<std::int64_t> delays = retry_delays_ms(group.group_retry_policy);
  return delays[std::min(static_cast<std::size_t>(returns), delays.size() - 1)];
}

}  // namespace gantry::broker
