// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <set>

#include "cli/common/text.h"
#include "cli/migrate/old_queues.h"
#include "cli/migrate/steps.h"
#include "cli/migrate/target_settings.h"
#include "client/joining.h"
#include "state/name_rules.h"

namespace gantry::cli {
namespace {

Result<void> check_target_settings(const Migration& migration) {
  for (const MigrationSet& target : migration.targets) {
    std::set<std::string> needed;
    if (!target.is_retired() &&
        (parse_bytes(target.settings.value("brokerPermission")).value_or(0) & 6) != 6) {
      needed.insert("brokerPermission=6");
    }
    for (const MigrationSet& source : migration.sources) {
      if (migration.options.is_back) break;  // the clients have used these targets before
      for (const auto& [key, value] : settings_to_match(source.settings, target.settings)) {
        if (!migration.ignores(NameKind::kSetting, key))
          needed.insert(fmt::format("{}={}", key, value));
      }
    }
    if (needed.empty()) continue;
    return migration_refused(
        fmt::format("{} needs {} to serve the same clients; set that, or add --ignore KEY",
                    target.name, fmt::join(needed, ", ")));
  }
  return {};
}

// The targets together get as many queues as the sources, so that every consumer keeps one.
protocol::TopicConfig closed_copy(const Migration& migration, protocol::TopicConfig topic,
                                  const SlowTopics& slow) {
  std::int32_t total = 0, most = 1;
  for (const MigrationSet& source : migration.sources) {
    const auto found = source.topics.find(topic.topic_name);
    if (found == source.topics.end()) continue;
    total += found->second.write_queue_nums;
    most = std::max(most, found->second.write_queue_nums);
  }
  if (const auto found = slow.find(topic.topic_name); found != slow.end())
    total = queues_beside_old_ones(total, found->second);
  const auto sets = static_cast<std::int32_t>(migration.targets.size());
  // In a priority topic, the queues are the priorities.
  const std::int32_t share = topic.message_type() == "PRIORITY" ? 0 : (total + sets - 1) / sets;
  topic.read_queue_nums = topic.write_queue_nums = std::max(most, share);
  topic.perm = 0;
  return topic;
}

Result<void> check_topic_can_move(const Migration& migration, const protocol::TopicConfig& topic) {
  if (const auto valid = state::validate_topic_name(topic.topic_name); !valid) {
    return migration_refused(fmt::format("topic {}: {}; leave it with {}", topic.topic_name,
                                         valid.error().message,
                                         ignore_option(NameKind::kTopic, topic.topic_name)));
  }
  const auto route = (*migration.context.name_server())->route(topic.topic_name);
  if (!route && route.error().code != ErrorCode::kNotFound) return std::unexpected(route.error());
  const char* reason = topic.has_lites() ? "it has lite topics" : nullptr;
  if (route && route->topic_queue_mapping_by_broker &&
      !route->topic_queue_mapping_by_broker->empty())
    reason = "it is static";
  if (route && !route->order_topic_conf.value_or("").empty())
    reason = "the NameServer's ORDER_TOPIC_CONFIG names its brokers";
  if (reason == nullptr) return {};
  return migration_refused(
      fmt::format("topic {} cannot move while it is in use, because {}; "
                  "take over its store instead, or leave it with {}",
                  topic.topic_name, reason, ignore_option(NameKind::kTopic, topic.topic_name)));
}

// The configuration that the target should get, or nullopt if it needs no change.
std::optional<protocol::TopicConfig> planned_copy(const Migration& migration,
                                                  const protocol::TopicConfig& topic,
                                                  const MigrationSet& target,
                                                  const SlowTopics& slow) {
  const std::string& name = topic.topic_name;
  if (migration.ignores(NameKind::kTopic, name)) return std::nullopt;
  const protocol::TopicConfig* const earlier = target.find_topic(name);
  // Going back restores the former layout, in which not every broker has every topic.
  const auto has_it = [&](const MigrationSet& set) { return set.topics.contains(name); };
  if (migration.options.is_back && std::ranges::any_of(migration.targets, has_it))
    return std::nullopt;
  protocol::TopicConfig copy = closed_copy(migration, topic, slow);
  if (earlier == nullptr) return copy;
  // An earlier copy follows its source until the switch.
  if (!is_writable(topic) || is_writable(*earlier) || is_held(*earlier)) return std::nullopt;
  copy.read_queue_nums = copy.write_queue_nums =
      std::max(copy.read_queue_nums, earlier->read_queue_nums);
  copy.perm = earlier->perm;
  copy.attributes.insert(earlier->attributes.begin(), earlier->attributes.end());
  return copy == *earlier ? std::nullopt : std::optional(copy);
}

// RocketMQ 4 stores a group of any name.
Result<void> check_group_names(const Migration& migration) {
  std::set<std::string> reasons, options;
  for (const MigrationSet& source : migration.sources) {
    for (const auto& [name, group] : source.groups.groups) {
      const auto valid = state::validate_group_name(name);
      if (valid || migration.ignores(NameKind::kGroup, name)) continue;
      reasons.insert(fmt::format("{} ({})", name, valid.error().message));
      options.insert(ignore_option(NameKind::kGroup, name));
    }
  }
  if (reasons.empty()) return {};
  return migration_refused(
      fmt::format("Gantry cannot store these groups: {}. Rename them, or leave them with {}",
                  fmt::join(reasons, ", "), fmt::join(options, " ")));
}

Result<void> copy_topic(const Migration& migration, const protocol::TopicConfig& copy,
                        MigrationSet& target) {
  const std::string& name = copy.topic_name;
  const bool is_new = !target.topics.contains(name);
  std::vector<std::string> attributes;
  for (const auto& [key, value] : copy.attributes) {
    if (target.is_gantry || key == "message.type")
      attributes.push_back(fmt::format("+{}={}", key, value));
  }
  const auto created =
      migration.broker(target).update_topic(copy, fmt::format("{}", fmt::join(attributes, ",")));
  if (!created)
    return make_error(created.error().code,
                      fmt::format("topic {}: {}", name, created.error().message));
  target.topics[name] = copy;
  migration.say(fmt::format("{}: {} topic {}", target.name, is_new ? "created" : "updated", name));
  return {};
}

Result<void> join_topics(const Migration& migration, const MigrationSet& source,
                         MigrationSet& target, const SlowTopics& slow) {
  client::Connections& connections = migration.context.connections();
  for (const auto& [name, topic] : source.topics) {
    if (const auto copy = planned_copy(migration, topic, target, slow))
      GANTRY_TRY(copy_topic(migration, *copy, target));
    if (!target.topics.contains(name)) continue;
    GANTRY_TRY(client::copy_reading_rules(connections, source, target, name));
    GANTRY_TRY(client::store_start_offsets(connections, target, name,
                                           client::groups_of(migration.source_tables(), name),
                                           client::StartAt::kFirstMessage));
  }
  return {};
}

}  // namespace

Result<void> check_copy(const Migration& migration) {
  if (migration.targets.empty()) {
    return migration_refused(migration.options.is_back
                                 ? "the cluster has no RocketMQ broker to go back to"
                                 : "the cluster has no Gantry broker; start one with these "
                                   "NameServers, this brokerClusterName and a new brokerName");
  }
  GANTRY_TRY(check_target_settings(migration));
  GANTRY_TRY(check_group_names(migration));
  for (const MigrationSet& source : migration.sources) {
    for (const auto& [name, topic] : source.topics) {
      const auto needs_copy = [&](const MigrationSet& target) {
        return planned_copy(migration, topic, target, {}).has_value();
      };
      if (std::ranges::any_of(migration.targets, needs_copy))
        GANTRY_TRY(check_topic_can_move(migration, topic));
    }
  }
  return {};
}

Result<void> copy_metadata(Migration& migration) {
  const auto slow = GANTRY_TRY(find_slow_topics(migration));
  GANTRY_TRY(copy_users(migration));
  client::Connections& connections = migration.context.connections();
  for (MigrationSet& source : migration.sources) {
    GANTRY_TRY(client::read_modes(connections, source));
    // Any other ignored group is copied, so that it misses nothing if it comes back.
    const auto is_refused = [](const auto& group) {
      return !state::validate_group_name(group.first);
    };
    std::erase_if(source.groups.groups, is_refused);
    std::erase_if(source.groups.forbidden, is_refused);
  }
  for (MigrationSet& target : migration.targets) {
    GANTRY_TRY(client::read_modes(connections, target));
    for (const MigrationSet& source : migration.sources) {
      const auto created = GANTRY_TRY(client::copy_groups(connections, source, target));
      for (const std::string& group : created)
        migration.say(fmt::format("{}: created group {}", target.name, group));
    }
    for (const MigrationSet& source : migration.sources)
      GANTRY_TRY(join_topics(migration, source, target, slow));
  }
  return {};
}

}  // namespace gantry::cli
