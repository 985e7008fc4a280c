// SPDX-License-Identifier: Apache-2.0
#include "broker/control/admin/summaries.h"

#include <algorithm>

#include "broker/control/admin/consumer_progress.h"
#include "broker/messaging/client/client_manager.h"
#include "broker/messaging/offset/offset_by_time.h"
#include "broker/messaging/offset/queue_bounds.h"

namespace gantry::broker {
namespace {

// No further topic or group is begun after this many queues, because the shard waits.
constexpr std::size_t kSummarizedQueuesMax = 4096;

protocol::TopicSummary summary_of(BrokerContext& context, const protocol::TopicConfig& topic) {
  protocol::TopicSummary summary;
  for (std::int32_t id = 0; id < std::max(topic.read_queue_nums, topic.write_queue_nums); ++id) {
    const QueueBounds bounds = queue_bounds(context, topic.topic_name, id).value_or(QueueBounds());
    summary.min_offsets.push_back(bounds.min.v);
    summary.max_offsets.push_back(bounds.max.v);
  }
  return summary;
}

// `ages`: null if they are not wanted.
protocol::GroupSummary summary_of(BrokerContext& context, const protocol::ConsumeStats& stats,
                                  LogLookup* ages) {
  protocol::GroupSummary summary{.consume_tps = stats.consume_tps};
  for (const auto& [queue, offsets] : stats.offset_table) {
    summary.lag += offsets.lag();
    const QueueBounds bounds =
        queue_bounds(context, queue.topic, queue.queue_id).value_or(QueueBounds());
    const std::int64_t next = std::max(offsets.consumer_offset, bounds.min.v);
    // An offset of 0 also stands for a group that has not begun with the queue.
    if (offsets.consumer_offset > 0) summary.missed += next - offsets.consumer_offset;
    if (next >= offsets.broker_offset) continue;
    summary.retained_lag += offsets.lag(next);
    if (ages == nullptr) continue;
    const auto store_ms =
        store_time_at(context, *ages, queue.topic, queue.queue_id, QueueOffset(next));
    if (store_ms && (summary.oldest_ms == 0 || *store_ms < summary.oldest_ms)) {
      summary.oldest_ms = *store_ms;
    }
  }
  return summary;
}

}  // namespace

protocol::Summaries summarize(BrokerContext& context, LogLookup& lookup,
                              const std::vector<std::string>& topics,
                              const std::vector<std::string>& groups, bool with_ages) {
  protocol::Summaries all;
  std::size_t queues = 0;
  for (const std::string& topic : topics) {
    const auto* const config = context.storage.proposals().find_topic(topic);
    if (config == nullptr || queues >= kSummarizedQueuesMax) continue;
    queues += (all.topics[topic] = summary_of(context, *config)).max_offsets.size();
  }
  for (const std::string& group : groups) {
    if (queues >= kSummarizedQueuesMax) break;
    const protocol::ConsumeStats stats =
        offsets_of(context, group, topics_consumed(context, group));
    queues += stats.offset_table.size();
    protocol::GroupSummary& summary = all.groups[group];
    summary = summary_of(context, stats, with_ages ? &lookup : nullptr);
    summary.online = context.clients->consumers(group) != nullptr;
  }
  return all;
}

}  // namespace gantry::broker
