// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/lite/lite_info.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "broker/common/memory_budgets.h"
#include "broker/messaging/queue/lite_rules.h"
#include "runtime/process_limits.h"

namespace gantry::broker {
namespace {

using protocol::ResponseCode;

std::vector<std::string> groups_of(const MessagingContext& context, std::string_view topic) {
  std::vector<std::string> groups;
  for (const auto* group : context.storage.state().groups().all()) {
    if (lite_topic_of(*group) == topic) groups.push_back(group->group_name);
  }
  return groups;
}

std::int32_t narrow(std::size_t count) { return static_cast<std::int32_t>(count); }

}  // namespace

std::expected<const protocol::TopicConfig*, Refusal> find_lite_parent(
    const MessagingContext& context, std::string_view topic) {
  const auto* const config = context.storage.proposals().find_topic(topic);
  if (config == nullptr) {
    return refuse(ResponseCode::kTopicNotExist, Cause::kNoTopic,
                  fmt::format("Topic [{}] not exist.", topic));
  }
  if (config->has_lites()) return config;
  return refuse(ResponseCode::kInvalidParameter, Cause::kWrongMessageType,
                fmt::format("topic[{}] is not of the type LITE", topic));
}

std::expected<const protocol::SubscriptionGroupConfig*, Refusal> find_lite_group(
    const MessagingContext& context, std::string_view group, std::string_view topic) {
  const auto* const config = context.storage.proposals().find_group(group);
  if (config == nullptr) {
    return refuse(ResponseCode::kSubscriptionGroupNotExist, Cause::kNoGroup,
                  fmt::format("group {} does not exist", group));
  }
  const std::string_view bound = lite_topic_of(*config);
  if (!bound.empty() && (topic.empty() || bound == topic)) return config;
  return refuse(
      ResponseCode::kInvalidParameter, Cause::kWrongLiteGroup,
      bound.empty()
          ? fmt::format("Group [{}] is not a LITE group. It has no lite.bind.topic", group)
          : fmt::format("group {} does not consume the lite topics of {} (lite.bind.topic={})",
                        group, topic, bound));
}

protocol::BrokerLiteInfo broker_lite_info(const MessagingContext& context,
                                          const LiteEvents& events) {
  const state::StateMachine& state = context.storage.state();
  protocol::BrokerLiteInfo info;
  info.queues = narrow(state.lites().size());
  info.queues_max = narrow(lites_max(runtime::process_limits().memory_bytes));
  info.subscriptions = narrow(state.lite_subscriptions().size());
  info.news = narrow(events.size());
  for (const auto* topic : state.topics().all()) {
    if (!topic->has_lites()) continue;
    info.topics.emplace(topic->topic_name,
                        static_cast<std::int32_t>(lite_expiration_minutes(*topic)));
  }
  for (const auto* group : state.groups().all()) {
    const std::string_view topic = lite_topic_of(*group);
    if (topic.empty()) continue;
    info.groups[std::string(topic)].push_back(group->group_name);
    const auto* const offsets = state.offsets().tree().topics(group->group_name);
    const auto* const windows = state.pops().tree().topics(group->group_name);
    info.offsets += offsets == nullptr ? 0 : narrow(offsets->size());
    info.in_order += windows == nullptr ? 0 : narrow(windows->size());
  }
  return info;
}

std::expected<protocol::ParentTopicInfo, Refusal> parent_topic_info(const MessagingContext& context,
                                                                    std::string_view topic) {
  const auto config = GANTRY_TRY(find_lite_parent(context, topic));
  const state::LiteTable& table = context.storage.state().lites();
  const auto* const lites = table.of(topic);
  return protocol::ParentTopicInfo{
      .topic = std::string(topic),
      .expiration_minutes = static_cast<std::int32_t>(lite_expiration_minutes(*config)),
      .groups = groups_of(context, topic),
      .lites = lites == nullptr ? 0 : narrow(lites->size()),
      .queues = narrow(table.size())};
}

std::expected<protocol::LiteTopicInfo, Refusal> lite_topic_info(const MessagingContext& context,
                                                                std::string_view topic,
                                                                std::string_view lite) {
  GANTRY_TRY(find_lite_parent(context, topic));
  protocol::LiteTopicInfo info;
  info.topic = topic;
  info.lite = lite;
  const state::StateMachine& state = context.storage.state();
  for (const auto& [group, client] :
       state.lite_subscriptions().of_queue(protocol::lite_queue(topic, lite))) {
    info.subscribers.push_back({std::string(client), std::string(group)});
  }
  for (const std::string& group : groups_of(context, topic)) {
    const auto* const config = state.groups().find(group);
    if (has_all_lites(*config)) info.subscribers.push_back({std::string(kEveryLite), group});
  }
  if (const auto* const found = state.lites().find(topic, lite)) {
    info.here = true;
    info.offsets = {found->last_ms(), found->end().v, found->begin().v};
  }
  return info;
}

std::expected<protocol::LiteClientInfo, Refusal> lite_client_info(
    const MessagingContext& context, const LiteSubscribing& subscribing, std::string_view topic,
    std::string_view group, std::string_view client, std::size_t max) {
  GANTRY_TRY(find_lite_parent(context, topic));
  GANTRY_TRY(find_lite_group(context, group, topic));
  protocol::LiteClientInfo info;
  info.topic = topic;
  info.group = group;
  info.client_id = client;
  const auto* const known = context.storage.state().lite_subscriptions().find(group, client);
  if (known == nullptr) return info;
  info.last_access_ms = subscribing.alive_ms({info.group, info.client_id}).value_or(0);
  info.lites = narrow(known->lites.size());
  info.queues.emplace();
  for (const std::string& lite : known->lites) {
    if (info.queues->size() == max) break;
    info.queues->push_back(protocol::lite_queue(topic, lite));
  }
  return info;
}

std::expected<protocol::LiteGroupInfo, Refusal> lite_group_info(const MessagingContext& context,
                                                                std::string_view group,
                                                                std::string_view lite) {
  const auto config = GANTRY_TRY(find_lite_group(context, group, {}));
  protocol::LiteGroupInfo info;
  info.group = group;
  info.topic = lite_topic_of(*config);
  info.lite = std::string(lite);
  info.offsets.emplace();
  info.lag = -1;
  if (const auto* const found = context.storage.state().lites().find(info.topic, lite)) {
    const auto committed = context.storage.state().offsets().committed(
        group, protocol::lite_queue(info.topic, lite), 0);
    info.lag = found->end() - std::max(found->begin(), committed.value_or(found->begin()));
    info.offsets = {found->end().v, found->end().v - info.lag, found->last_ms()};
  }
  return info;
}

}  // namespace gantry::broker
