// SPDX-License-Identifier: Apache-2.0
#include "broker/control/admin/topic_admin.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "broker/common/retry_topics.h"
#include "broker/common/stats.h"
#include "broker/control/registration/namesrv_registrar.h"
#include "broker/messaging/client/client_manager.h"
#include "broker/messaging/offset/offset_by_time.h"
#include "state/attribute_rules.h"
#include "state/name_rules.h"
#include "state/system_topics.h"
#include "state/topic_rules.h"

namespace gantry::broker {
namespace {

using protocol::ResponseCode;

// Whether administrators may create, change and delete it.
std::optional<Refusal> refuse_name(const BrokerContext& context, std::string_view topic) {
  if (const auto valid = state::validate_topic_name(topic); !valid) {
    return Refusal{ResponseCode::kInvalidParameter, Cause::kBadName, valid.error().message};
  }
  if (context.storage.system_topics().is_system_topic(topic)) {
    return Refusal{ResponseCode::kInvalidParameter, Cause::kReservedName,
                   state::system_topic_remark(topic)};
  }
  return std::nullopt;
}

Result<protocol::TopicConfig> complete(BrokerContext& context, TopicChange change) {
  protocol::TopicConfig& config = change.config;
  GANTRY_TRY(state::validate_queue_nums(config.read_queue_nums));
  GANTRY_TRY(state::validate_queue_nums(config.write_queue_nums));
  const protocol::TopicConfig* current = context.storage.proposals().find_topic(config.topic_name);
  auto attributes = state::alter_topic_attributes(
      current != nullptr ? &current->attributes : nullptr, change.attributes);
  if (!attributes) return std::unexpected(std::move(attributes).error());
  config.attributes = std::move(*attributes);
  return std::move(config);
}

}  // namespace

void put_topics(BrokerContext& context, std::vector<TopicChange> changes, WhenDone done) {
  std::vector<protocol::TopicConfig> topics;
  for (TopicChange& change : changes) {
    const std::string name = change.config.topic_name;
    if (auto refusal = refuse_name(context, name)) return done(std::move(refusal));
    auto topic = complete(context, std::move(change));
    if (!topic) {
      return done(Refusal{ResponseCode::kSystemError, Cause::kBadSettings,
                          fmt::format("topic {}: {}", name, topic.error().message)});
    }
    topics.push_back(*std::move(topic));
  }
  context.storage.proposals().put_topics(std::move(topics), when_applied(std::move(done)));
}

void delete_topic(BrokerContext& context, const std::string& topic, WhenDone done) {
  if (topic.empty()) {
    return done(
        Refusal{ResponseCode::kInvalidParameter, Cause::kBadName, "The specified topic is blank."});
  }
  if (auto refusal = refuse_name(context, topic)) return done(std::move(refusal));
  std::vector<std::string> names = {topic};
  for (const std::string& group : context.storage.offsets().groups_of(topic)) {
    const state::Proposals& tables = context.storage.proposals();
    for (std::string retry :
         {state::pop_retry_topic(group, topic), state::pop_retry_topic_v2(group, topic)}) {
      const bool is_shared = !retry.contains('+') && is_pop_retry_name_shared(tables, group, topic);
      if (!is_shared && tables.find_topic(retry) != nullptr) names.push_back(std::move(retry));
    }
  }
  context.stats.dropped_with_topic += context.storage.state().pops().leases_of({}, topic);
  // A command holds a limited number of names. The topic itself goes last, so a tool can try again.
  constexpr std::ptrdiff_t kPerCommand = 200;
  while (std::ssize(names) > kPerCommand) {
    context.storage.proposals().delete_topics({names.end() - kPerCommand, names.end()}, {});
    names.erase(names.end() - kPerCommand, names.end());
  }
  // Tools delete the route next. A registration that still has the topic and arrives after that
  // would bring the route back for good.
  context.storage.proposals().delete_topics(
      std::move(names),
      when_applied([&context, done = std::move(done)](std::optional<Refusal> refusal) mutable {
        if (refusal) return done(std::move(refusal));
        context.registrar->after_registrations(
            [done = std::move(done)]() mutable { done(std::nullopt); });
      }));
}

std::expected<protocol::TopicStatsTable, Refusal> topic_stats(BrokerContext& context,
                                                              LogLookup& lookup,
                                                              const std::string& topic) {
  const auto* config = context.storage.proposals().find_topic(topic);
  if (config == nullptr) {
    return refuse(ResponseCode::kTopicNotExist, Cause::kNoTopic,
                  fmt::format("topic[{}] not exist", topic));
  }
  protocol::TopicStatsTable stats;
  const std::int32_t queues = std::max(config->read_queue_nums, config->write_queue_nums);
  for (std::int32_t id = 0; id < queues; ++id) {
    auto& entry = stats.offset_table[{topic, context.config.broker_name, id}];
    const auto* queue = context.storage.queues().find(topic, id);
    if (queue == nullptr) continue;
    entry.min_offset = queue->min().v;
    entry.max_offset = queue->max().v;
    if (queue->max().v == 0) continue;
    entry.last_update_timestamp_ms =
        store_time_at(context, lookup, topic, id, queue->max() - 1).value_or(0);
  }
  stats.topic_put_tps = context.stats.item(StatName::kTopicPutNums, topic).minute().tps;
  return stats;
}

std::vector<std::string> groups_of_topic(BrokerContext& context, std::string_view topic) {
  std::vector<std::string> groups = context.clients->groups_subscribing(topic);
  for (std::string& group : context.storage.offsets().groups_of(topic)) {
    if (std::ranges::find(groups, group) == groups.end()) groups.push_back(std::move(group));
  }
  return groups;
}

}  // namespace gantry::broker
