// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/lag/topic_counters.h"

#include <algorithm>

#include "broker/messaging/queue/light_queues.h"
#include "broker/messaging/queue/named_queue.h"

namespace gantry::broker {
namespace {

bool has_own_statistics(const MessagingContext& context, std::string_view topic,
                        std::string_view group) {
  return statistics_name(context, topic).size() == topic.size() &&
         statistics_name(context, group).size() == group.size();
}

std::int64_t messages_ever_stored(const MessagingContext& context, std::string_view topic) {
  const auto named = resolve_queue(context, topic);
  if (!named) return 0;
  // An emptied light message queue continues at first_light_offset().
  if (named->kind == QueueKind::kLightQueue && !queue_bounds(context, topic, 0))
    return context.storage.state().lites().first_light_offset().v;
  std::int64_t messages = 0;
  for (std::int32_t id = 0; id < named->queue_count(); ++id) messages += named->bounds(id).max.v;
  return messages;
}

}  // namespace

void count_delivery(MessagingContext& context, const ConsumerResponse& response) {
  const std::string_view topic = response.topic, group = response.group;
  BrokerStats& stats = context.stats;
  GroupTopicStats& all = stats.count_get(
      statistics_name(context, topic), statistics_name(context, group), response.messages,
      response.bytes, (context.clock.steady_us() - response.arrived_us) / 1000);
  DeliveryCounts* const counts = has_own_statistics(context, topic, group)
                                     ? &all.deliveries
                                     : stats.find_watched(topic, group);
  if (counts == nullptr) return;
  counts->messages += response.messages;
  counts->repeated += response.popped_again;
  counts->latest = stats.get_found;
  counts->shares_queues = response.shares_queues;
}

void count_rewound(MessagingContext& context, std::string_view topic, std::string_view group,
                   std::int64_t messages) {
  DeliveryCounts* const counts = has_own_statistics(context, topic, group)
                                     ? &context.stats.group_topic(topic, group).deliveries
                                     : context.stats.find_watched(topic, group);
  if (counts != nullptr) counts->repeated = std::min(counts->repeated + messages, counts->messages);
}

TopicCounters counters_of(MessagingContext& context, std::string_view topic,
                          std::string_view group) {
  TopicCounters counters{.stored = messages_ever_stored(context, topic)};
  if (has_own_statistics(context, topic, group)) {
    if (const GroupTopicStats* const stats = context.stats.find_group_topic(topic, group))
      counters.deliveries = stats->deliveries;
  } else if (resolve_queue(context, topic)) {
    counters.deliveries = context.stats.watch(topic, group, context.clock.steady_us());
  }
  return counters;
}

}  // namespace gantry::broker
