// SPDX-License-Identifier: Apache-2.0
// The lag of a consumer group in a topic, summed over the queues for metrics. Shard only.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "broker/control/admin/handler_context.h"
#include "broker/frontend/http/metric_set.h"
#include "broker/messaging/lag/lag_service.h"

namespace gantry::broker {

struct ConsumerLag {
  std::int64_t behind = 0;  // unacknowledged messages: inflight + ready
  std::int64_t inflight = 0;
  std::int64_t ready = 0;
  // The age of the oldest unacknowledged message; 0 if there is no such message.
  std::int64_t oldest_unacknowledged_ms = 0;
  std::int64_t oldest_undelivered_ms = 0;
};

// Whether the group exists and stores its offsets on the broker. Broadcasting groups do not.
bool has_lag(const MetricSources& sources, const std::string& group);
// Whether the group also consumes the topic. Its counters alone do not say so: a message that is
// sent back from a light message queue counts under its own topic.
bool has_lag_in(const MetricSources& sources, const std::string& group, const std::string& topic);

// Counts the unacknowledged messages. Unlike consumer_lag(), it does not read the CommitLog.
std::int64_t messages_behind(std::span<const QueueLag> queues);

// Computes the lag, reading message ages from the CommitLog. If a record is not in memory,
// step.lookup.complete() becomes false and the result is invalid.
ConsumerLag consumer_lag(const ScrapeStep& step, const std::string& topic,
                         std::span<const QueueLag> queues);

}  // namespace gantry::broker
