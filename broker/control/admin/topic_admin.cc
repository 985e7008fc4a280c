// SPDX-License-Identifier: Apache-2.0
#include "broker/control/admin/topic_admin.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "broker/common/retry_topics.h"
#include "broker/common/stats.h"
#include "broker/control/registration/namesrv_registrar.h"
#include "broker/messaging/client/client_manager.h"
#include "broker/messaging/queue/named_queue.h"
#include "broker/messaging/queue/queue_bounds.h"
#include "broker/messaging/quota/quotas.h"
#include "broker/messaging/read/offset_by_time.h"
#include "config/unsupported_settings.h"
#include "logging/log.h"
#include "protocol/group_topics.h"
#include "protocol/topic_placement.h"
#include "state/attribute_rules.h"
#include "state/name_rules.h"
#include "state/system_topics.h"
#include "state/topic_rules.h"

namespace gantry::broker {
namespace {

using protocol::ResponseCode;

// Rejects invalid names and system topics.
Verdict check_topic_name(const HandlerContext& context, std::string_view topic) {
  std::string checked(topic);
  // A POP retry topic, "%RETRY%group+topic", contains a '+', which validation would reject.
  if (protocol::is_retry_topic(topic)) std::ranges::replace(checked, '+', '_');
  if (const auto valid = state::validate_topic_name(checked); !valid) {
    return refuse(ResponseCode::kInvalidParameter, Cause::kBadName, valid.error().message);
  }
  if (context.storage.system_topics().is_system_topic(topic)) {
    return refuse(ResponseCode::kInvalidParameter, Cause::kReservedName,
                  state::system_topic_remark(topic));
  }
  return {};
}

Result<protocol::TopicConfig> complete(HandlerContext& context, TopicChange change,
                                       Arrival arrival) {
  protocol::TopicConfig& config = change.config;
  GANTRY_TRY(state::validate_queue_nums(config.read_queue_nums));
  GANTRY_TRY(state::validate_queue_nums(config.write_queue_nums));
  const protocol::TopicConfig* current = context.storage.proposals().find_topic(config.topic_name);
  if (current != nullptr && arrival == Arrival::kForwarded) {
    change.attributes = state::outstanding_changes(current->attributes, change.attributes);
  }
  if (current != nullptr && !config.mapping) config.mapping = current->mapping;
  if (config.mapping) {
    for (const auto& [logical, physical] : config.mapping->curr_id_map) {
      if (physical < config.read_queue_nums) continue;
      return make_error(
          ErrorCode::kInvalidArgument,
          fmt::format("the static topic needs at least {} queues here", physical + 1));
    }
  }
  config.attributes = GANTRY_TRY(state::alter_topic_attributes(
      current != nullptr ? &current->attributes : nullptr, change.attributes));
  if (config.deduplicates() &&
      (protocol::is_retry_topic(config.topic_name) || protocol::is_dlq_topic(config.topic_name))) {
    return make_error(ErrorCode::kInvalidArgument,
                      "retry and dead-letter topics cannot have dedup=true");
  }
  // Tools that set the permission on all sets of a cluster must not open one that is not in use.
  const protocol::Placement placement = placement_of(config);
  return placed(std::move(config), placement);
}

// Checks a static topic's new mapping against the current one. Logical queues may only be added.
Result<void> check_successor(const protocol::TopicQueueMappingInfo& known,
                             const protocol::TopicQueueMappingInfo& next) {
  const auto wrong = [](std::string why) {
    return make_error(ErrorCode::kConflict, std::move(why));
  };
  if (next.epoch < known.epoch) {
    return wrong(
        fmt::format("Can't accept data with small epoch {} < {}", next.epoch, known.epoch));
  }
  if (next.scope != known.scope) {
    return wrong(
        fmt::format("Can't accept data with unmatched scope {} != {}", next.scope, known.scope));
  }
  if (std::ranges::includes(next.curr_id_map, known.curr_id_map)) return {};
  return wrong("remapping is not supported: the queues of a static topic stay where they are");
}

Result<protocol::SharedQueueMapping> mapping_of(const HandlerContext& context,
                                                const std::string& topic,
                                                const protocol::TopicQueueMappingDetail& detail) {
  constexpr std::size_t kScopeBytesMax = 127;
  const protocol::TopicQueueMappingInfo& info = detail.info;
  if (info.topic != topic || info.broker_name != context.config.broker_name ||
      info.scope.size() > kScopeBytesMax) {
    return make_error(
        ErrorCode::kInvalidArgument,
        fmt::format("expected a mapping of topic {} for broker {}, with a scope of at "
                    "most {} bytes",
                    topic, context.config.broker_name, kScopeBytesMax));
  }
  GANTRY_TRY(state::validate_queue_nums(info.total_queues));
  auto fixed = GANTRY_TRY(detail.fixed_mapping());
  const auto* const current = context.storage.proposals().find_topic(topic);
  if (current != nullptr && current->mapping) GANTRY_TRY(check_successor(*current->mapping, fixed));
  return protocol::SharedQueueMapping(std::move(fixed));
}

// Appends the topic's POP retry topics to `names`, so that they are deleted with the topic.
void add_retry_topics(HandlerContext& context, const std::string& topic,
                      std::vector<std::string>& names) {
  const state::Proposals& tables = context.storage.proposals();
  std::vector<std::string> groups = context.storage.offsets().groups_of(topic);
  // The consumer offsets of a light message queue are deleted when it becomes empty, so `groups`
  // can be incomplete. Find the other groups from the names of the retry topics.
  if (protocol::has_light_prefix(topic)) {
    const std::size_t prefix = protocol::kRetryTopicPrefix.size();
    const std::string ending = state::pop_retry_topic({}, topic).substr(prefix + 1);
    for (const auto* const each : context.storage.state().topics().all()) {
      const std::string& name = each->topic_name;
      if (protocol::is_retry_topic(name) && name.ends_with(ending))
        groups.push_back(name.substr(prefix, name.size() - ending.size() - prefix - 1));
    }
  }
  for (const std::string& group : groups) {
    for (std::string retry :
         {state::pop_retry_topic(group, topic), state::pop_retry_topic_v2(group, topic)}) {
      const bool is_shared = !retry.contains('+') && is_pop_retry_name_shared(tables, group, topic);
      if (!is_shared && tables.find_topic(retry) != nullptr) names.push_back(std::move(retry));
    }
  }
}

}  // namespace

void purge_topic(HandlerContext& context, const std::string& topic, WhenDone done) {
  if (const auto queue = resolve_queue(context, topic); queue && queue->is_linked())
    return delete_linked_queue(*queue, std::move(done));
  // Discarded transactions stay until they are purged.
  if (auto ok = check_topic_name(context, topic); !ok && topic != state::kTransCheckMaxTimeTopic)
    return done(ok);
  if (context.storage.state().topics().find(topic) == nullptr) {
    return done(refuse(ResponseCode::kTopicNotExist, Cause::kNoTopic,
                       fmt::format("topic[{}] not exist", topic)));
  }
  state::TopicStart start{context.storage.log().committed(), {}};
  for (const std::int32_t id : context.storage.queues().queue_ids(topic)) {
    start.offsets[id] = context.storage.queues().find(topic, id)->max();
  }
  context.storage.proposals().set_topic_starts(
      {{topic, std::move(start)}},
      when_applied([&context, done = std::move(done)](Verdict verdict) mutable {
        if (verdict) context.messaging.release_gone_leases();
        done(std::move(verdict));
      }));
}

void warn_of_unsupported_attributes(const HandlerContext& context,
                                    const protocol::TopicConfig& topic) {
  if (context.config.topic_retention_enable || !context.config.tier_place.empty()) return;
  static constexpr Logger kAttributeLog("topics");
  static RateLimit limit(10'000);
  for (const auto& [key, value] : topic.attributes) {
    if (const auto consequence =
            config::consequence_of_attribute(key, value, context.config.file_hours())) {
      kAttributeLog.warn(limit, "the attribute {}={} of topic {} is not supported. {}.", key, value,
                         topic.topic_name, *consequence);
    }
  }
}

void put_static_topic(HandlerContext& context, std::string_view user, protocol::TopicConfig config,
                      const protocol::TopicQueueMappingDetail& detail, WhenDone done) {
  auto mapping = mapping_of(context, config.topic_name, detail);
  if (!mapping) {
    return done(refuse(ResponseCode::kSystemError, Cause::kBadSettings, mapping.error().message));
  }
  config.mapping = *std::move(mapping);
  put_topics(context, user, {{std::move(config), {}}}, Arrival::kDirect, std::move(done));
}

void put_topics(HandlerContext& context, std::string_view user, std::vector<TopicChange> changes,
                Arrival arrival, WhenDone done) {
  std::vector<protocol::TopicConfig> topics;
  std::vector<std::string> created;
  for (TopicChange& change : changes) {
    const std::string name = change.config.topic_name;
    if (const auto queue = resolve_queue(context, name); queue && queue->is_linked()) {
      const bool is_restricted = (queue->config.perm & ~change.config.perm) != 0;
      // A lite topic or light message queue has no settings of its own. Ignore a harmless change,
      // but reject one that removes a permission or changes an attribute.
      if (!is_restricted && change.attributes.empty()) continue;
      return done(refuse(ResponseCode::kInvalidParameter, Cause::kBadSettings,
                         fmt::format("{} has no settings of its own", name)));
    }
    if (auto ok = check_topic_name(context, name); !ok) return done(ok);
    auto topic = complete(context, std::move(change), arrival);
    if (!topic) {
      return done(refuse(ResponseCode::kSystemError, Cause::kBadSettings,
                         fmt::format("{} (topic {})", topic.error().message, name)));
    }
    warn_of_unsupported_attributes(context, *topic);
    topics.push_back(*std::move(topic));
    if (context.storage.proposals().find_topic(name) == nullptr) created.push_back(name);
  }
  Quotas& quotas = context.messaging.quotas;
  if (auto ok = quotas.creations.check(user, protocol::QuotaKind::kTopic, created); !ok) {
    return done(ok);
  }
  // The response waits until the NameServers are updated, because programs such as RocketMQ Streams
  // look up the route as soon as they have the response.
  context.storage.proposals().put_topics(
      std::move(topics), when_applied([&context, done = std::move(done)](Verdict verdict) mutable {
        if (!verdict) return done(std::move(verdict));
        context.registrar.after_routes_are_updated(
            [done = std::move(done)]() mutable { done({}); });
      }));
  quotas.creations.note(user, protocol::QuotaKind::kTopic, created);
}

void delete_topics(HandlerContext& context, std::vector<std::string> topics, WhenDone done) {
  for (const std::string& topic : topics) {
    if (topic.empty()) {
      return done(refuse(ResponseCode::kInvalidParameter, Cause::kBadName,
                         "The specified topic is blank."));
    }
    if (const auto queue = resolve_queue(context, topic); queue && queue->is_linked()) continue;
    if (auto ok = check_topic_name(context, topic); !ok) return done(ok);
  }
  std::ranges::sort(topics);
  topics.erase(std::ranges::unique(topics).begin(), topics.end());
  std::vector<std::string> names = topics;
  const auto failure = std::make_shared<Verdict>();
  for (const std::string& topic : topics) {
    if (const auto queue = resolve_queue(context, topic); queue && queue->is_linked()) {
      delete_linked_queue(*queue, [failure](Verdict verdict) {
        if (!verdict) *failure = std::move(verdict);
      });
    }
    add_retry_topics(context, topic, names);
    context.stats.dropped_with_topic += context.storage.state().pops().leases_of({}, topic);
  }
  // Delete in batches, retry topics first. After a partial failure the requested topics still
  // exist, so the request can be repeated.
  constexpr std::ptrdiff_t kPerCommand = 200;
  while (std::ssize(names) >= kPerCommand + std::ssize(topics)) {
    context.storage.proposals().delete_topics({names.end() - kPerCommand, names.end()}, {});
    names.erase(names.end() - kPerCommand, names.end());
  }
  // Wait for in-flight NameServer registrations before responding. The admin tool deletes the
  // topic's route next, and a late registration would bring it back for good.
  context.storage.proposals().delete_topics(
      std::move(names),
      when_applied([&context, failure, done = std::move(done)](Verdict verdict) mutable {
        if (verdict) context.messaging.release_gone_leases();
        if (verdict) verdict = *failure;
        if (!verdict) return done(std::move(verdict));
        context.registrar.after_registrations([done = std::move(done)]() mutable { done({}); });
      }));
}

std::expected<protocol::TopicStatsTable, Refusal> topic_stats(HandlerContext& context,
                                                              LogLookup& lookup,
                                                              const std::string& topic) {
  const auto named = resolve_queue(context, topic);
  if (!named) {
    return refuse(ResponseCode::kTopicNotExist, Cause::kNoTopic,
                  fmt::format("topic[{}] not exist", topic));
  }
  protocol::TopicStatsTable stats;
  for (std::int32_t id = 0; id < named->queue_count(); ++id) {
    auto& entry = stats.offset_table[{topic, context.config.broker_name, id}];
    const auto queue = queue_bounds(context, topic, id);
    if (!queue) continue;
    entry.min_offset = queue->min.v;
    entry.max_offset = queue->max.v;
    if (queue->max.v == 0) continue;
    entry.last_update_timestamp_ms =
        store_time_at(context, lookup, topic, id, queue->max - 1).value_or(0);
  }
  stats.topic_put_tps = context.stats.item(StatName::kTopicPutNums, topic).minute().tps;
  return stats;
}

std::vector<std::string> groups_of_topic(HandlerContext& context, std::string_view topic) {
  std::vector<std::string> groups = context.messaging.clients.groups_subscribing(topic);
  for (std::string& group : context.storage.offsets().groups_of(topic)) {
    if (std::ranges::find(groups, group) == groups.end()) groups.push_back(std::move(group));
  }
  return groups;
}

}  // namespace gantry::broker
