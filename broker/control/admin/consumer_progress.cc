// SPDX-License-Identifier: Apache-2.0
#include "broker/control/admin/consumer_progress.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "broker/common/stats.h"
#include "broker/messaging/client/client_manager.h"
#include "broker/messaging/lag/lag_service.h"
#include "broker/messaging/queue/named_queue.h"
#include "broker/messaging/queue/queue_bounds.h"
#include "broker/messaging/read/offset_by_time.h"

namespace gantry::broker {
namespace {

// Adds the broker's and the group's offset in each read queue of `topic` to `stats`.
void add_topic(HandlerContext& context, const std::string& group, const std::string& topic,
               protocol::ConsumeStats& stats) {
  const auto named = resolve_queue(context, topic);
  if (!named) return;
  for (std::int32_t id = 0; id < named->config.read_queue_nums; ++id) {
    protocol::OffsetWrapper& entry = stats.offset_table[{topic, context.config.broker_name, id}];
    entry.broker_offset = named->bounds(id).max.v;
    const state::OffsetManager& offsets = context.storage.offsets();
    entry.consumer_offset = offsets.query(group, topic, id).value_or(QueueOffset(0)).v;
    entry.pull_offset = offsets.query_pull_offset(group, topic, id).value_or(QueueOffset(0)).v;
    const state::PopWindow* const taken = context.storage.state().pops().find(group, topic, id);
    if (taken != nullptr && taken->begin().v == entry.consumer_offset) {
      entry.pull_offset = taken->next().v;
      entry.acknowledged = taken->next() - taken->begin() - std::ssize(taken->leases());
    }
  }
  stats.consume_tps +=
      context.stats.item(StatName::kGroupGetNums, topic + "@" + group).minute().tps;
}

protocol::QueueTimeSpan time_span(HandlerContext& context, LogLookup& lookup,
                                  const std::string& topic, const std::string& group,
                                  std::int32_t id) {
  protocol::QueueTimeSpan span;
  span.message_queue = {topic, context.config.broker_name, id};
  const auto queue = queue_bounds(context, topic, id);
  if (!queue) return span;
  const auto time_at = [&](QueueOffset offset) {
    return store_time_at(context, lookup, topic, id, offset);
  };
  span.min_timestamp_ms = time_at(queue->min).value_or(-1);
  span.max_timestamp_ms = time_at(queue->max - 1).value_or(-1);
  const auto consumed = context.storage.offsets().query(group, topic, id);
  span.consume_timestamp_ms = consumed && consumed->v > 0
                                  ? time_at(*consumed - 1).value_or(span.min_timestamp_ms)
                                  : span.min_timestamp_ms;
  const QueueOffset next = consumed.value_or(QueueOffset(0));
  if (next < queue->max) {
    if (const auto next_ms = time_at(std::max(next, queue->min))) {
      span.delay_time_ms = std::max<std::int64_t>(0, context.clock.wall_ms() - *next_ms);
    }
  }
  return span;
}

}  // namespace

std::vector<std::string> topics_consumed(const HandlerContext& context, const std::string& group) {
  std::vector<std::string> topics = context.storage.offsets().topics_of(group);
  // Lite topics are omitted, because a group may consume millions of them.
  std::erase_if(topics, protocol::is_lite_queue);
  const ConsumerGroup* online = context.messaging.clients.consumers(group);
  if (online != nullptr && !online->subscriptions.empty()) {
    std::erase_if(topics, [&](const auto& t) { return online->subscription(t) == nullptr; });
  }
  return topics;
}

protocol::ConsumeStats offsets_of(HandlerContext& context, const std::string& group,
                                  const std::vector<std::string>& topics) {
  protocol::ConsumeStats stats;
  for (const std::string& topic : topics) add_topic(context, group, topic, stats);
  return stats;
}

protocol::ConsumeStats progress(HandlerContext& context, LogLookup& lookup,
                                const std::string& group, const std::vector<std::string>& topics) {
  protocol::ConsumeStats stats = offsets_of(context, group, topics);
  for (auto& [queue, entry] : stats.offset_table) {
    if (entry.consumer_offset <= 0) continue;
    const QueueOffset last(entry.consumer_offset - 1);
    entry.last_timestamp_ms =
        store_time_at(context, lookup, queue.topic, queue.queue_id, last).value_or(0);
  }
  return stats;
}

void add_lag(HandlerContext& context, LogLookup& lookup, const std::string& group,
             const std::vector<std::string>& topics, protocol::ConsumeStats& stats) {
  stats.broadcasts = context.messaging.lag.broadcasts(group);
  for (const std::string& topic : topics) {
    for (std::int32_t id = 0;
         const QueueLag& lag : context.messaging.lag.lag(lookup, group, topic)) {
      const auto entry = stats.offset_table.find({topic, context.config.broker_name, id++});
      if (entry == stats.offset_table.end()) continue;
      entry->second.unconsumed = lag.messages();
      if (lag.is_estimate) entry->second.is_estimate = true;
    }
  }
}

void add_readers(const HandlerContext& context, const std::string& group,
                 protocol::ConsumeStats& stats) {
  std::vector<PlaceKey> places;
  context.messaging.pulls.places().list(group, places);
  context.messaging.pops.places().list(group, places);
  // A negative queue id stands for all queues of the topic.
  using Consumers = std::set<std::pair<SessionId, std::uint64_t>>;
  std::map<std::pair<std::string_view, std::int32_t>, Consumers> readers;
  for (const PlaceKey& place : places)
    readers[{place.topic, std::max(place.queue_id, -1)}].emplace(place.session, place.client);
  for (auto& [queue, entry] : stats.offset_table) {
    entry.readers = static_cast<std::int32_t>(readers[{queue.topic, queue.queue_id}].size() +
                                              readers[{queue.topic, -1}].size());
  }
}

protocol::ConsumeStatsList progress_of_all(HandlerContext& context, LogLookup& lookup,
                                           bool ordered) {
  protocol::ConsumeStatsList all;
  all.broker_addr = context.address;
  for (const auto* group : context.storage.state().groups().all()) {
    std::vector<protocol::ConsumeStats> of_group;
    for (const std::string& topic : context.storage.offsets().topics_of(group->group_name)) {
      const auto named = resolve_queue(context, topic);
      if (!named || named->kind == QueueKind::kLiteTopic || (ordered && !named->config.order))
        continue;
      protocol::ConsumeStats stats = progress(context, lookup, group->group_name, {topic});
      for (const auto& [queue, offsets] : stats.offset_table) {
        all.total_diff += offsets.lag();
        all.total_inflight_diff += offsets.in_flight();
      }
      of_group.push_back(std::move(stats));
    }
    if (of_group.empty()) continue;
    all.consume_stats_list.push_back({{group->group_name, std::move(of_group)}});
  }
  return all;
}

std::expected<protocol::QueryConsumeTimeSpan, Refusal> time_spans(HandlerContext& context,
                                                                  LogLookup& lookup,
                                                                  const std::string& group,
                                                                  const std::string& topic) {
  const auto named = resolve_queue(context, topic);
  if (!named) {
    return refuse(protocol::ResponseCode::kTopicNotExist, Cause::kNoTopic,
                  fmt::format("topic[{}] not exist", topic));
  }
  protocol::QueryConsumeTimeSpan spans;
  for (std::int32_t id = 0; id < named->queue_count(); ++id) {
    spans.consume_time_span_set.push_back(time_span(context, lookup, topic, group, id));
  }
  return spans;
}

}  // namespace gantry::broker
