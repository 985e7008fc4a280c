// SPDX-License-Identifier: Apache-2.0
#include "operator/autoscaling/wanted_replicas.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <utility>

namespace gantry::ops {
namespace {

constexpr std::int64_t kStalledMinSeconds = 120;
constexpr double kDemandMax = 1e6;

double real(std::int64_t number) { return static_cast<double>(number); }

double demand_by_rate(const ScalingSpec& spec, double rate, const GroupFigures& group) {
  const double work = group.arrivals + real(group.lag) / real(spec.wait_max_s);
  const double needed = std::min(std::ceil(work / rate), kDemandMax);
  const double queues = real(group.queues);
  if (group.shares_queues || group.lite_topics || needed < 1 || needed >= queues) return needed;
  // Queues are assigned whole, so the consumer with the most queues is the bottleneck.
  return std::ceil(queues / std::floor(queues / needed));
}

}  // namespace

const char* to_string(ReplicaLimit limit) {
  constexpr std::array kNames{"", "Quota", "NoProgress", "Queues", "LiteTopics", "MaxReplicas"};
  return kNames.at(std::to_underlying(limit));
}

WantedReplicas wanted_replicas(const ScalingSpec& spec, const GroupFigures& group) {
  using enum ReplicaLimit;
  WantedReplicas wanted{.demand = spec.rate_per_replica
                                      ? demand_by_rate(spec, *spec.rate_per_replica, group)
                                      : real(group.lag) / real(spec.lag_per_replica)};
  const auto limit = [&](ReplicaLimit reason, std::int64_t most) {
    // Retries can be pending even if no topic has a queue left.
    const double cap = real(std::max<std::int64_t>(most, 1));
    if (wanted.demand > cap) wanted = {.demand = cap, .limited_by = reason};
  };
  if (group.is_throttled) limit(kQuota, group.consumers);
  if (spec.rate_per_replica && group.stalled_s >= std::max(kStalledMinSeconds, spec.wait_max_s))
    limit(kNoProgress, group.consumers);
  if (group.lite_topics) {
    limit(kLiteTopics, *group.lite_topics);
  } else if (!group.shares_queues) {
    limit(kQueues, group.queues);
  }
  // Incomplete figures are too low, so they must not remove a consumer.
  const bool is_partial = !group.missing.empty();
  if (is_partial || (spec.rate_per_replica && !group.has_enough_samples))
    wanted.demand = std::max(wanted.demand, real(group.kept_consumers));
  if (wanted.demand > real(spec.replicas_max)) wanted.limited_by = kMaxReplicas;
  wanted.replicas = std::max<std::int64_t>(
      spec.replicas_min, std::llround(std::min(std::ceil(wanted.demand), real(spec.replicas_max))));
  wanted.is_active =
      group.lag > 0 || group.was_just_served || (is_partial && group.kept_consumers > 0);
  return wanted;
}

}  // namespace gantry::ops
