// SPDX-License-Identifier: Apache-2.0
// How far a consumer group is behind in a topic, from committed offsets. Shard only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "broker/control/context.h"
#include "broker/frontend/http/metric_set.h"

namespace gantry::broker {

struct ConsumerLag {
  std::int64_t committed = 0;  // offsets of all queues, added up
  std::int64_t behind = 0;  // messages not acknowledged: those in flight and those that are ready
  std::int64_t inflight = 0;
  std::int64_t ready = 0;
  std::int64_t oldest_unacknowledged_ms = 0;  // age; 0: there is none
  std::int64_t oldest_undelivered_ms = 0;
};

// Whether the group exists and lets the broker keep its offsets: those who broadcast do not.
bool has_lag(const MetricSources& sources, const std::string& group);

// ConsumerLag::behind alone, without a look at the log. 0: there is no such topic.
std::int64_t messages_behind(const BrokerContext& context, const std::string& group,
                             const std::string& topic);

// nullopt: there is no such topic. Means nothing until the turn's lookup is complete.
std::optional<ConsumerLag> consumer_lag(const ScrapeTurn& turn, const std::string& group,
                                        const std::string& topic);

}  // namespace gantry::broker
