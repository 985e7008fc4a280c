// SPDX-License-Identifier: Apache-2.0
#include "broker/control/admin/summaries.h"

#include <algorithm>

#include "broker/control/admin/consumer_progress.h"
#include "broker/messaging/client/client_manager.h"
#include "broker/messaging/lag/lag_service.h"
#include "broker/messaging/queue/named_queue.h"
#include "broker/messaging/queue/queue_bounds.h"
#include "broker/messaging/read/offset_by_time.h"

namespace gantry::broker {
namespace {

// Building a summary blocks the shard. Once the summary covers this many queues, no further topic
// or group is added.
constexpr std::size_t kSummarizedQueuesMax = 4096;

protocol::TopicSummary summary_of(const NamedQueue& topic) {
  protocol::TopicSummary summary;
  for (std::int32_t id = 0; id < topic.queue_count(); ++id) {
    const QueueBounds bounds = topic.bounds(id);
    summary.min_offsets.push_back(bounds.min.v);
    summary.max_offsets.push_back(bounds.max.v);
  }
  return summary;
}

// Queue locks show ordered remoting consumers, and the group's settings ordered gRPC consumers.
void add_order(const HandlerContext& context, protocol::Summaries& all) {
  const state::StateMachine& state = context.storage.state();
  for (auto& [topic, summary] : all.topics) {
    const auto named = resolve_queue(context, topic);
    summary.is_static = named && static_cast<bool>(named->config.mapping);
    summary.ordered_by.emplace();
    for (const std::string& group : context.storage.offsets().groups_of(topic)) {
      const auto* const settings = state.groups().find(group);
      if (settings != nullptr && settings->consume_message_orderly) summary.ordered_by = group;
    }
    for (const auto& [group, queues] : state.locks().all()) {
      const auto lock = queues.lower_bound({.topic = topic, .broker_name = {}});
      if (lock != queues.end() && lock->first.topic == topic) summary.ordered_by = group;
    }
  }
}

std::int64_t missed_messages(const HandlerContext& context, const protocol::ConsumeStats& stats) {
  std::int64_t missed = 0;
  for (const auto& [queue, offsets] : stats.offset_table) {
    const auto bounds = queue_bounds(context, queue.topic, queue.queue_id);
    // A group that has never consumed from the queue also shows offset 0. Do not count the queue's
    // deleted messages as missed by such a group.
    if (!bounds || offsets.consumer_offset <= 0) continue;
    missed += std::max<std::int64_t>(0, bounds->min.v - offsets.consumer_offset);
  }
  return missed;
}

void add_topic_lag(HandlerContext& context, LogLookup& lookup, const std::string& group,
                   const std::string& topic, bool with_ages, protocol::GroupSummary& summary) {
  for (std::int32_t id = -1;
       const QueueLag& lag : context.messaging.lag.lag(lookup, group, topic)) {
    ++id;
    summary.retained_lag = summary.lag += lag.messages();
    if (!with_ages || !lag.oldest_unacknowledged) continue;
    const auto store_ms = store_time_at(context, lookup, topic, id, *lag.oldest_unacknowledged);
    if (store_ms && (summary.oldest_ms == 0 || *store_ms < summary.oldest_ms)) {
      summary.oldest_ms = *store_ms;
    }
  }
}

}  // namespace

protocol::Summaries summarize(HandlerContext& context, LogLookup& lookup,
                              const std::vector<std::string>& topics,
                              const std::vector<std::string>& groups, bool with_ages,
                              bool with_order) {
  protocol::Summaries all;
  std::size_t queues = 0;
  for (const std::string& topic : topics) {
    const auto named = resolve_queue(context, topic);
    if (!named || queues >= kSummarizedQueuesMax) continue;
    queues += (all.topics[topic] = summary_of(*named)).max_offsets.size();
  }
  if (with_order) add_order(context, all);
  for (const std::string& group : groups) {
    if (queues >= kSummarizedQueuesMax) break;
    const std::vector<std::string> consumed = context.messaging.lag.topics_of(group);
    const protocol::ConsumeStats stats = offsets_of(context, group, consumed);
    queues += stats.offset_table.size();
    protocol::GroupSummary& summary = all.groups[group];
    summary = {
        .missed = context.messaging.lag.broadcasts(group) ? 0 : missed_messages(context, stats),
        .consume_tps = stats.consume_tps};
    for (const std::string& topic : consumed)
      add_topic_lag(context, lookup, group, topic, with_ages, summary);
    const ConsumerGroup* const online = context.messaging.clients.consumers(group);
    summary.online = online != nullptr;
    if (!with_ages) continue;
    summary.has_symptoms = (online != nullptr && online->member_subscriptions.differ()) ||
                           !context.messaging.lag.topics_with_retries(lookup, group).empty();
  }
  return all;
}

}  // namespace gantry::broker
