// SPDX-License-Identifier: Apache-2.0
#include "broker/frontend/http/consumer_lag.h"

#include <algorithm>

#include "broker/messaging/client/client_manager.h"
#include "broker/messaging/offset/offset_by_time.h"
#include "broker/messaging/offset/queue_bounds.h"
#include "protocol/group_topics.h"

namespace gantry::broker {
namespace {

// Calls `visit(id, queue, committed)` for each queue that there is. False: there is no such topic.
template <typename Visit>
bool for_each_queue(const BrokerContext& context, const std::string& group,
                    const std::string& topic, Visit visit) {
  const auto* config = context.storage.state().topics().find(topic);
  if (config == nullptr) return false;
  for (std::int32_t id = 0; id < config->read_queue_nums; ++id) {
    const auto queue = queue_bounds(context, topic, id);
    if (!queue) continue;
    // A queue nobody committed for yet: the group starts at its begin.
    const auto committed = context.storage.offsets().query(group, topic, id);
    visit(id, *queue, std::max(queue->min, committed.value_or(queue->min)));
  }
  return true;
}

// Of one queue.
struct Progress {
  QueueOffset delivered;      // all before it have been
  std::int64_t inflight = 0;  // delivered, and not acknowledged
  std::int64_t ready = 0;     // not delivered
  std::int64_t behind() const { return inflight + ready; }
};

Progress progress_of(const BrokerContext& context, const state::QueueKey& of, QueueOffset end,
                     QueueOffset committed) {
  const auto& [group, topic, queue_id] = of;
  const state::PopWindow* const taken = context.storage.state().pops().find(group, topic, queue_id);
  if (taken != nullptr) {
    return {taken->next(), static_cast<std::int64_t>(taken->leases().size()),
            std::max<std::int64_t>(0, end - taken->next())};
  }
  const auto pulled = context.storage.offsets().query_pull_offset(group, topic, queue_id);
  const QueueOffset delivered = std::max(committed, pulled.value_or(committed));
  return {delivered, std::max<std::int64_t>(0, std::min(delivered, end) - committed),
          std::max<std::int64_t>(0, end - delivered)};
}

}  // namespace

bool has_lag(const MetricSources& sources, const std::string& group) {
  const ConsumerGroup* online = sources.clients.consumers(group);
  const bool alone =
      online != nullptr && online->message_model == protocol::MessageModel::kBroadcasting;
  return !alone && group != protocol::kToolsGroup &&
         sources.context.storage.state().groups().find(group) != nullptr;
}

std::int64_t messages_behind(const BrokerContext& context, const std::string& group,
                             const std::string& topic) {
  std::int64_t behind = 0;
  for_each_queue(
      context, group, topic, [&](std::int32_t id, const auto& queue, QueueOffset committed) {
        behind += progress_of(context, {group, topic, id}, queue.max, committed).behind();
      });
  return behind;
}

std::optional<ConsumerLag> consumer_lag(const ScrapeTurn& turn, const std::string& group,
                                        const std::string& topic) {
  BrokerContext& context = turn.sources.context;
  const std::int64_t now_ms = context.clock.wall_ms();
  const auto age_ms = [&](std::int32_t id, QueueOffset offset) {
    const auto time_ms = store_time_at(context, turn.lookup, topic, id, offset);
    return time_ms ? std::max<std::int64_t>(0, now_ms - *time_ms) : 0;
  };
  ConsumerLag lag;
  const auto add = [&](std::int32_t id, const auto& queue, QueueOffset committed) {
    const Progress progress = progress_of(context, {group, topic, id}, queue.max, committed);
    lag.committed += committed.v;
    lag.behind += progress.behind();
    lag.inflight += progress.inflight;
    lag.ready += progress.ready;
    lag.oldest_unacknowledged_ms = std::max(lag.oldest_unacknowledged_ms, age_ms(id, committed));
    lag.oldest_undelivered_ms = std::max(lag.oldest_undelivered_ms, age_ms(id, progress.delivered));
  };
  if (!for_each_queue(context, group, topic, add)) return std::nullopt;
  return lag;
}

}  // namespace gantry::broker
