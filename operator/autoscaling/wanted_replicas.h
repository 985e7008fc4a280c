// SPDX-License-Identifier: Apache-2.0
// Computes how many consumers a group needs (docs/guide/autoscaling.md). Pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "operator/autoscaling/scaling_spec.h"

namespace gantry::ops {

// A group's state, summed over the broker sets that respond.
struct GroupFigures {
  std::int64_t lag = 0;
  double arrivals = 0;                        // per second
  std::int64_t queues = 0;                    // the readable queues of the largest topic
  std::optional<std::int64_t> lite_topics{};  // those with lag, if the group consumes lite topics
  std::int64_t consumers = 0;
  std::int64_t kept_consumers = 0;  // no more than were online when the figures became incomplete
  bool shares_queues = false;
  bool is_throttled = false;
  bool broadcasts = false;
  bool was_just_served = false;     // it got a message in the last few seconds
  bool has_enough_samples = false;  // `arrivals` is based on enough samples
  std::int64_t stalled_s = 0;       // how long it has had lag and consumers, and finished nothing
  std::optional<double> observed_rate{};  // per consumer and second, during the last backlog
  std::string missing{};                  // why some of its broker sets do not count
};

enum class ReplicaLimit : std::uint8_t {
  kNone,
  kQuota,
  kNoProgress,
  kQueues,
  kLiteTopics,
  kMaxReplicas
};
const char* to_string(ReplicaLimit limit);  // empty for kNone

struct WantedReplicas {
  // The value reported to KEDA, which applies minReplicas and maxReplicas, and rounds up.
  double demand = 0;
  std::int64_t replicas = 0;  // the replica count that results from `demand`
  ReplicaLimit limited_by = ReplicaLimit::kNone;
  bool is_active = false;  // the group must not be scaled to zero
};

WantedReplicas wanted_replicas(const ScalingSpec& spec, const GroupFigures& group);

}  // namespace gantry::ops
