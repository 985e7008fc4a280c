// SPDX-License-Identifier: Apache-2.0
#include "broker/frontend/http/consumer_lag.h"

#include <algorithm>
#include <optional>

#include "broker/messaging/read/offset_by_time.h"
#include "protocol/group_topics.h"

namespace gantry::broker {

bool has_lag(const MetricSources& sources, const std::string& group) {
  return !sources.context.messaging.lag.broadcasts(group) && group != protocol::kToolsGroup &&
         sources.context.storage.state().groups().find(group) != nullptr;
}

bool has_lag_in(const MetricSources& sources, const std::string& group, const std::string& topic) {
  return has_lag(sources, group) && sources.context.messaging.lag.consumes(group, topic);
}

std::int64_t messages_behind(std::span<const QueueLag> queues) {
  std::int64_t behind = 0;
  for (const QueueLag& queue : queues) behind += queue.messages();
  return behind;
}

ConsumerLag consumer_lag(const ScrapeStep& step, const std::string& topic,
                         std::span<const QueueLag> queues) {
  HandlerContext& context = step.sources.context;
  const std::int64_t now_ms = context.clock.wall_ms();
  const auto age_ms = [&](std::int32_t id, std::optional<QueueOffset> offset) -> std::int64_t {
    if (!offset) return 0;
    return now_ms - store_time_at(context, step.lookup, topic, id, *offset).value_or(now_ms);
  };
  ConsumerLag lag{.behind = messages_behind(queues)};
  for (std::int32_t id = 0; const QueueLag& queue : queues) {
    lag.inflight += queue.inflight;
    lag.ready += queue.ready;
    lag.oldest_unacknowledged_ms =
        std::max(lag.oldest_unacknowledged_ms, age_ms(id, queue.oldest_unacknowledged));
    lag.oldest_undelivered_ms =
        std::max(lag.oldest_undelivered_ms, age_ms(id, queue.oldest_undelivered));
    ++id;
  }
  return lag;
}

}  // namespace gantry::broker
