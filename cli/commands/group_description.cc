// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/group_description.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "cli/common/group_data.h"
#include "cli/common/json_output.h"
#include "cli/common/leaderless.h"
#include "cli/common/table.h"
#include "cli/common/text.h"
#include "client/message_history.h"
#include "protocol/command.h"

namespace gantry::cli {
namespace {

// Why the group lags, according to all its brokers.
struct LagCauses {
  std::vector<std::pair<std::string, protocol::LagReason>> reasons;  // each with its broker set
  std::int64_t oldest_ms = 0;
  std::string quota;
  std::map<std::string, protocol::TopicFilters> subscriptions{};  // by client id
  std::set<std::string> notes{};                                  // why reasons can be missing
  bool is_ordered = false;

  bool has(protocol::LagCause cause) const {
    return std::ranges::any_of(reasons,
                               [&](const auto& one) { return one.second.reason == cause; });
  }
};

// Also adds the stored subscriptions of an offline group to `members`.
LagCauses collect_causes(Context& context, const std::string& name, const GroupInfo& group,
                         GroupMembers& members) {
  LagCauses causes{{}, 0, throttling_quota(context, name, group.brokers)};
  for (const auto& [set, member] : sets_without_leader(context))
    causes.notes.insert(fmt::format("{} gave no reasons: it has no leader.", set));
  for (const std::string& set : absent_sets(context))
    causes.notes.insert(fmt::format("{} gave no reasons: all its members are down.", set));
  for (const BrokerNode& node : group.brokers) {
    auto explained = client::explain_group(context.broker(node.address), name);
    if (!explained) {
      if (explained.error().code != ErrorCode::kUnsupported)
        causes.notes.insert(
            fmt::format("{} gave no reasons: {}.", node.name, explained.error().message));
      continue;
    }
    for (auto& reason : explained->reasons)
      causes.reasons.emplace_back(node.name, std::move(reason));
    for (const protocol::Subscribers& subscribers : explained->subscribers) {
      for (const std::string& id : subscribers.client_ids)
        causes.subscriptions.try_emplace(id, subscribers.filters);
    }
    causes.notes.insert(explained->notes.begin(), explained->notes.end());
    causes.is_ordered = causes.is_ordered || explained->is_ordered;
    const std::int64_t oldest_ms = explained->oldest_waiting_ms;
    if (oldest_ms > 0 && (causes.oldest_ms == 0 || oldest_ms < causes.oldest_ms))
      causes.oldest_ms = oldest_ms;
    for (const auto& [topic, filter] : explained->filters) {
      protocol::SubscriptionData stored;
      stored.expression_type = filter.type.empty() ? protocol::kExpressionTypeTag : filter.type;
      stored.sub_string = filter.expression;
      members.subscriptions.emplace(topic, std::move(stored));
    }
  }
  std::ranges::stable_partition(causes.reasons,
                                [](const auto& one) { return is_root_cause(one.second.reason); });
  return causes;
}

Json reasons_json(const LagCauses& causes) {
  Json list = Json::array();
  for (const auto& [broker, reason] : causes.reasons) {
    list.push_back({{"reason", name_of(reason.reason)},
                    {"kind", json_kind(name_of(reason.reason))},
                    {"topic", reason.topic},
                    {"broker", broker},
                    {"queue", reason.queue},
                    {"detail", reason.detail},
                    {"messageId", reason.message_id}});
  }
  return list;
}

std::string reasons_text(const LagCauses& causes) {
  Table table({{"REASON"}, {"TOPIC"}, {"WHERE"}, {"MESSAGE"}, {"DETAIL"}});
  for (const auto& [broker, reason] : causes.reasons) {
    const bool is_stuck = reason.reason == protocol::LagCause::kStuck;
    table.add({std::string(is_stuck ? "slow or stuck" : name_of(reason.reason)), reason.topic,
               reason.queue < 0 ? broker : fmt::format("{}:{}", broker, reason.queue),
               reason.message_id.empty() ? "-" : reason.message_id, reason.detail});
  }
  return table.rows() > 0 ? '\n' + table.text() : std::string();
}

std::string member_subscriptions_text(const LagCauses& causes) {
  if (!causes.has(protocol::LagCause::kSubscriptionsDiffer)) return {};
  Table table({{"CLIENT"}, {"TOPIC"}, {"SUBSCRIPTION"}});
  for (const auto& [id, filters] : causes.subscriptions) {
    if (filters.empty()) table.add({id, "-", "-"});
    for (const auto& [topic, filter] : filters)
      table.add({id, topic, fmt::format("{} {}", filter.type, filter.expression)});
  }
  return '\n' + table.text();
}

Json members_json(const GroupMembers& members, const LagCauses& causes) {
  Json list = Json::array();
  for (const protocol::ClientConnection& member : members.members) {
    list.push_back({{"clientId", member.client_id},
                    {"address", member.client_addr},
                    {"language", protocol::language_name(member.language)},
                    {"version", member.version}});
    const auto own = causes.subscriptions.find(member.client_id);
    if (own == causes.subscriptions.end()) continue;
    Json& subscriptions = list.back()["subscriptions"] = Json::array();
    for (const auto& [topic, filter] : own->second)
      subscriptions.push_back(
          {{"topic", topic}, {"type", filter.type}, {"expression", filter.expression}});
  }
  return list;
}

Json subscriptions_json(const GroupMembers& members) {
  Json list = Json::array();
  for (const auto& [topic, subscription] : members.subscriptions) {
    list.push_back({{"topic", topic},
                    {"type", subscription.expression_type},
                    {"expression", subscription.sub_string}});
  }
  return list;
}

Json config_json(const protocol::SubscriptionGroupConfig& config) {
  return {{"consumeEnable", config.consume_enable},
          {"consumeOrderly", config.consume_message_orderly},
          {"broadcastEnable", config.consume_broadcast_enable},
          {"retryQueues", config.retry_queue_nums},
          {"retryMaxTimes", config.retry_max_times},
          {"consumeTimeoutMinutes", config.consume_timeout_minute}};
}

std::map<std::string, std::int64_t> lag_by_topic(const protocol::ConsumeStats& stats) {
  std::map<std::string, std::int64_t> lags;
  for (const auto& [queue, offsets] : stats.offset_table) lags[queue.topic] += offsets.lag();
  return lags;
}

Json queues_json(const protocol::ConsumeStats& stats, const QueueOwners& owners) {
  Json list = Json::array();
  for (const auto& [queue, offsets] : stats.offset_table) {
    Json entry = {{"topic", queue.topic},
                  {"broker", queue.broker_name},
                  {"queue", queue.queue_id},
                  {"consumerOffset", offsets.consumer_offset},
                  {"brokerOffset", offsets.broker_offset},
                  {"lag", offsets.lag()},
                  {"offsetDifference", offsets.offset_difference()}};
    if (const auto owner = owners.queues.find(queue); owner != owners.queues.end()) {
      entry["owner"] = owner->second.client_id;
      entry["lastPullMs"] = owner->second.last_pull_ms;
    }
    list.push_back(std::move(entry));
  }
  return list;
}

// The table reveals stalled queues: those without an owner, or whose owner has stopped pulling.
std::string queues_text(const protocol::ConsumeStats& stats, const QueueOwners& owners) {
  Table table({{"TOPIC"},
               {"BROKER"},
               {"QUEUE", Align::kRight},
               {"LAG", Align::kRight},
               {"LAST PULL"},
               {"OWNER"}});
  for (const auto& [queue, offsets] : stats.offset_table) {
    const auto owner = owners.queues.find(queue);
    const bool known = owner != owners.queues.end();
    const std::int64_t last_ms = known ? owner->second.last_pull_ms : 0;
    table.add({queue.topic, queue.broker_name, std::to_string(queue.queue_id),
               std::to_string(offsets.lag()), last_ms > 0 ? format_time(last_ms) : "-",
               known ? owner->second.client_id : "-"});
  }
  return table.rows() > 0 ? '\n' + table.text() : std::string();
}

std::string description_text(const std::string& name, const GroupInfo& group,
                             const GroupMembers& members, const protocol::ConsumeStats& stats,
                             const QueueOwners& owners, const LagCauses& causes) {
  Fields fields;
  fields.add("Group", name);
  fields.add("State", members.members.empty() ? "offline" : "online");
  fields.add("Model", std::string(model_text(members)));
  fields.add("Consumes by", std::string(type_text(members)));
  fields.add("Lag",
             format_count(total_lag(stats)) + (is_lag_estimated(stats) ? " (estimated)" : ""));
  fields.add("Offset difference", format_count(total_offset_difference(stats)));
  if (causes.oldest_ms > 0) fields.add("Waiting since", format_time(causes.oldest_ms));
  if (!causes.quota.empty()) fields.add("Throttled by", "the quota of " + causes.quota);
  fields.add("Consumed per second", fmt::format("{:.1f}", stats.consume_tps));
  fields.add("May consume", group.config.consume_enable ? "yes" : "no");
  // Remoting consumers choose their order themselves.
  if (group.config.consume_message_orderly || members.type == protocol::ConsumeType::kPop)
    fields.add("Delivery", group.config.consume_message_orderly ? "fifo" : "concurrent");
  fields.add("Retries", fmt::format("at most {}, {} queue{}", group.config.retry_max_times,
                                    group.config.retry_queue_nums,
                                    group.config.retry_queue_nums == 1 ? "" : "s"));
  std::string text = fields.text();
  Table lags({{"TOPIC"}, {"LAG", Align::kRight}, {"SUBSCRIPTION"}});
  auto by_topic = lag_by_topic(stats);
  for (const auto& [topic, subscription] : members.subscriptions) by_topic.try_emplace(topic, 0);
  for (const auto& [topic, behind] : by_topic) {
    const auto found = members.subscriptions.find(topic);
    lags.add({topic, std::to_string(behind),
              found == members.subscriptions.end()
                  ? "-"
                  : fmt::format("{} {}", found->second.expression_type, found->second.sub_string)});
  }
  if (lags.rows() > 0) text += '\n' + lags.text();
  text += queues_text(stats, owners);
  Table clients({{"CLIENT"}, {"ADDRESS"}, {"LANGUAGE"}, {"VERSION", Align::kRight}});
  for (const protocol::ClientConnection& member : members.members) {
    clients.add({member.client_id, member.client_addr,
                 std::string(protocol::language_name(member.language)),
                 std::to_string(member.version)});
  }
  if (clients.rows() > 0) text += '\n' + clients.text();
  return text + member_subscriptions_text(causes) + reasons_text(causes);
}

}  // namespace

Outcome describe_group(Context& context, const std::string& name) {
  const auto group = GANTRY_TRY(find_group(context, name));
  auto members = GANTRY_TRY(collect_members(context, name, group.brokers));
  const auto stats = GANTRY_TRY(collect_stats(context, name, "", group.brokers));
  const QueueOwners owners = collect_owners(context, name, members, group.brokers);
  if (owners.silent > 0) {
    context.warn(fmt::format("{} of {} members do not report their assigned queues", owners.silent,
                             members.members.size()));
  }
  const LagCauses causes = collect_causes(context, name, group, members);
  for (const std::string& note : causes.notes) context.warn(note);
  if (context.options.json) {
    const bool is_up_to_date = total_lag(stats) == 0 && causes.reasons.empty() &&
                               causes.quota.empty() && causes.notes.empty() &&
                               (!members.members.empty() || !stats.offset_table.empty());
    print_json(context,
               {{"group", name},
                {"online", !members.members.empty()},
                {"model", model_text(members)},
                {"consumeType", type_text(members)},
                {"lag", total_lag(stats)},
                {"offsetDifference", total_offset_difference(stats)},
                {"lagEstimated", is_lag_estimated(stats)},
                {"oldestWaitingMs", causes.oldest_ms},
                {"throttledBy", causes.quota},
                {"reasons", reasons_json(causes)},
                {"tps", stats.consume_tps},
                {"config", config_json(group.config)},
                {"lagByTopic", lag_by_topic(stats)},
                {"queues", queues_json(stats, owners)},
                {"subscriptions", subscriptions_json(members)},
                {"members", members_json(members, causes)},
                {"upToDate", is_up_to_date},
                {"notes", causes.notes},
                {"ordered", causes.is_ordered || group.config.consume_message_orderly},
                {"subscriptionsDiffer", causes.has(protocol::LagCause::kSubscriptionsDiffer)}});
    return {};
  }
  context.env.out << description_text(name, group, members, stats, owners, causes);
  return {};
}

}  // namespace gantry::cli
