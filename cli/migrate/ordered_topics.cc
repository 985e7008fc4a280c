// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include "base/ascii.h"
#include "cli/migrate/holdings.h"
#include "cli/migrate/steps.h"
#include "protocol/consumer_running_info.h"

namespace gantry::cli {
namespace {

// Remoting consumers choose ordering in their code, so ask online members until one reports it.
std::optional<bool> consumes_in_order(Migration& migration, const std::string& group) {
  constexpr int kSilentMembersMax = 3;
  int silent = 0;
  for (const MigrationSet& source : migration.sources) {
    const auto online = source.online.find(group);
    if (online == source.online.end()) continue;
    for (const protocol::ClientConnection& member : online->second.connection_set) {
      auto report = migration.report_of(source, group, member.client_id);
      if (report && report->properties.contains("PROP_CONSUMEORDERLY"))
        return is_true(report->properties["PROP_CONSUMEORDERLY"]);
      if (++silent == kSilentMembersMax) return std::nullopt;
    }
  }
  return std::nullopt;
}

// Adds the topics that are ordered by their own or a group's configuration.
void add_declared(const MigrationSet& source, OrderedTopics& ordered) {
  for (const auto& [name, topic] : source.topics) {
    if (topic.order || is_held(topic) || topic.message_type() == "FIFO")
      ordered[name] = "it is declared as ordered";
  }
  for (const auto& [key, offsets] : source.offsets) {
    const auto group = source.groups.groups.find(key.second);
    if (group != source.groups.groups.end() && group->second.consume_message_orderly)
      ordered[key.first] = "group " + key.second + " consumes it in order";
  }
}

Result<OrderedTopics> find_offline_backlogs(const Migration& migration,
                                            const client::Names& topics) {
  const auto is_offline = [&](const std::string& group) {
    return std::ranges::none_of(migration.sources, [&](const MigrationSet& source) {
      return source.online.contains(group);
    });
  };
  OrderedTopics found;
  for (const std::string& topic : topics) {
    if (std::ranges::none_of(client::groups_of(migration.source_tables(), topic), is_offline))
      continue;
    Holdings backlog;
    for (const MigrationSet& source : migration.sources) {
      if (source.topics.contains(topic)) GANTRY_TRY(add_backlog(migration, source, topic, backlog));
    }
    for (const Holding& one : backlog.items) {
      if (is_offline(one.group) && !one.is_ignored(migration.options.ignored))
        found[topic] = "group " + one.group + " is offline, and may consume in order";
    }
  }
  return found;
}

Result<void> check_named_topics(const Migration& migration) {
  const MigrationOptions& options = migration.options;
  for (const auto* names : {&options.ordered, &options.unordered}) {
    for (const std::string& name : *names) {
      const auto has_it = [&](const MigrationSet& set) { return set.topics.contains(name); };
      if (std::ranges::any_of(migration.sources, has_it)) continue;
      return make_error(ErrorCode::kNotFound, Cause::kNoTopic,
                        (names == &options.ordered ? "--ordered" : "--unordered") +
                            (": there is no topic " + name));
    }
  }
  for (const std::string& name : options.ordered) {
    if (std::ranges::count(options.unordered, name) > 0)
      return make_error(ErrorCode::kInvalidArgument, name + " is both --ordered and --unordered");
  }
  return {};
}

}  // namespace

Result<TopicOrder> find_ordered_topics(Migration& migration) {
  GANTRY_TRY(check_named_topics(migration));
  TopicOrder found;
  client::Names moving;
  std::map<std::string, client::Names> topics_by_group;
  for (const MigrationSet& source : migration.sources) {
    add_declared(source, found.ordered);
    for (const auto& [name, topic] : source.topics) {
      if ((is_writable(topic) || is_held(topic)) && !migration.ignores(NameKind::kTopic, name))
        moving.insert(name);
    }
    for (const auto& [group, members] : source.online) {
      if (members.consume_type != protocol::ConsumeType::kPassively) continue;
      for (const auto& [topic, filter] : members.subscription_table)
        topics_by_group[group].insert(topic);
    }
  }
  for (const std::string& name : migration.options.unordered) moving.erase(name);
  for (const std::string& name : migration.options.ordered)
    found.ordered[name] = "it is named with --ordered";
  std::erase_if(found.ordered, [&](const auto& entry) { return !moving.contains(entry.first); });
  for (const MigrationSet& target : migration.targets) {
    for (const auto& [name, topic] : target.topics) {
      if (is_held(topic)) found.ordered[name] = "its consumers wait for an unfinished move";
    }
  }
  for (auto& [group, topics] : topics_by_group) {
    std::erase_if(topics, [&](const std::string& topic) {
      return !moving.contains(topic) || found.ordered.contains(topic);
    });
    if (topics.empty()) continue;
    const std::optional<bool> in_order = consumes_in_order(migration, group);
    for (const std::string& topic : topics) {
      if (in_order == true) found.ordered[topic] = "group " + group + " consumes it in order";
      if (!in_order)
        found.undecided[topic] = "group " + group + " does not say whether it consumes in order";
    }
  }
  std::erase_if(found.undecided,
                [&](const auto& entry) { return found.ordered.contains(entry.first); });
  std::erase_if(moving, [&](const std::string& topic) {
    return found.ordered.contains(topic) || found.undecided.contains(topic);
  });
  found.of_offline_groups = GANTRY_TRY(find_offline_backlogs(migration, moving));
  return found;
}

}  // namespace gantry::cli
