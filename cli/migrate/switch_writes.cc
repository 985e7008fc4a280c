// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <array>
#include <set>

#include "cli/migrate/arrivals.h"
#include "cli/migrate/holdings.h"
#include "cli/migrate/old_queues.h"
#include "cli/migrate/recorded_sets.h"
#include "cli/migrate/steps.h"

namespace gantry::cli {
namespace {

using protocol::kPermInherit;
using protocol::kPermRead;
using protocol::kPermWrite;

// A topic on one broker set.
struct TopicPart {
  client::Broker broker;
  protocol::TopicConfig& config;

  Result<void> set_permission(std::int32_t perm) {
    return cli::set_permission(broker, config, perm);
  }
  // Sets or clears the permission to write, and ends a hold.
  Result<void> set_writable(bool writable) {
    const std::int32_t rest = is_held(config) ? kPermRead : config.perm & ~kPermWrite;
    const std::int32_t perm = rest | (writable ? kPermWrite : 0);
    return perm == config.perm ? Result<void>() : set_permission(perm);
  }
};

std::vector<TopicPart> topic_parts(const Migration& migration, std::vector<MigrationSet>& sets,
                                   std::string_view topic) {
  std::vector<TopicPart> parts;
  for (MigrationSet& set : sets) {
    const auto found = set.topics.find(topic);
    if (found != set.topics.end()) parts.push_back({migration.broker(set), found->second});
  }
  return parts;
}

// An ordered topic gets one writable set, because several cannot appear in a route at one instant.
TopicPart ordered_target(Migration& migration, const std::string& topic) {
  const std::vector<TopicPart> parts = topic_parts(migration, migration.targets, topic);
  for (const TopicPart& part : parts) {
    if (is_held(part.config)) return part;
  }
  return parts.at(std::hash<std::string>()(topic) % parts.size());
}

Result<void> check_order_can_be_kept(Migration& migration, const std::string& topic) {
  for (const TopicPart& part : topic_parts(migration, migration.sources, topic)) {
    if (!is_held(part.config) || !is_writable(part.config)) continue;
    return migration_refused(
        fmt::format("topic {} is still moving in the other direction; finish that first, or use "
                    "--allow-reordering",
                    topic));
  }
  for (const TopicPart& part : topic_parts(migration, migration.targets, topic)) {
    if (is_held(part.config) || !is_writable(part.config)) continue;
    return migration_refused(
        fmt::format("topic {0} is already writable on both sides, so its order cannot be kept; "
                    "add --unordered {0}",
                    topic));
  }
  return {};
}

Result<void> stop_ordered_sends(Migration& migration, const std::string& topic) {
  TopicPart target = ordered_target(migration, topic);
  if (!is_held(target.config)) GANTRY_TRY(target.set_permission(kPermInherit));
  std::vector<TopicPart> sources = topic_parts(migration, migration.sources, topic);
  // A route in which only some sources are writable would move keys. Without a route, clients keep
  // the one that they have, and each source then registers the topic again as read-only.
  if (std::ranges::count_if(sources,
                            [](const TopicPart& part) { return is_writable(part.config); }) > 1) {
    GANTRY_TRY(
        (*migration.context.name_server())->delete_topic(topic, migration.sources.front().cluster));
  }
  for (TopicPart& source : sources) GANTRY_TRY(source.set_permission(kPermRead));
  return {};
}

// Returns the sources' holdings in these topics, except those that the user ignores.
Result<Holdings> backlog_of(Migration& migration, MigrationSet& source,
                            const OrderedTopics& topics) {
  GANTRY_TRY(migration.refresh_offsets(source));
  Holdings holdings;
  for (const auto& [topic, evidence] : topics) {
    if (source.topics.contains(topic)) GANTRY_TRY(add_backlog(migration, source, topic, holdings));
  }
  std::erase_if(holdings.items,
                [&](const Holding& one) { return one.is_ignored(migration.options.ignored); });
  return holdings;
}

std::string with_remedy(const Migration& migration, const Holding& holding) {
  const std::string remedy = holding.remedy(migration.options.is_back);
  return remedy.empty() ? holding.text() : fmt::format("{} ({})", holding.text(), remedy);
}

// A group that does not drain an ordered topic would keep its new messages from all groups. So
// every group that has a backlog must be seen to consume before the topic is paused.
Result<void> check_groups_consume(Migration& migration, OrderedTopics topics) {
  std::erase_if(topics, [&](const auto& topic) {
    const auto parts = topic_parts(migration, migration.targets, topic.first);
    return std::ranges::any_of(parts, [](const TopicPart& part) { return is_held(part.config); });
  });
  if (topics.empty()) return {};
  using Key = std::array<std::string, 3>;  // the set, the topic and the group
  std::map<Key, client::Broker::Offsets> idle;
  const auto deadline = std::chrono::steady_clock::now() + migration.options.settle;
  for (bool is_first = true;; is_first = false) {
    std::set<std::string> obstacles;
    auto earlier = std::exchange(idle, {});
    for (MigrationSet& source : migration.sources) {
      const auto backlog = GANTRY_TRY(backlog_of(migration, source, topics));
      for (const Holding& one : backlog.items) {
        const Key key{source.name, one.topic, one.group};
        const auto stored = source.offsets.find({one.topic, one.group});
        const bool has_offsets = one.kind == Holding::Kind::kLag && stored != source.offsets.end();
        const auto offsets = has_offsets ? stored->second : client::Broker::Offsets();
        if (!is_first && (!earlier.contains(key) || earlier[key] != offsets)) continue;
        idle[key] = offsets;
        obstacles.insert(with_remedy(migration, one));
      }
    }
    if (obstacles.empty()) return {};
    if (std::chrono::steady_clock::now() >= deadline) {
      return migration_refused(fmt::format(
          "nothing was changed, because these messages of ordered topics are not being consumed, "
          "and would hold back all new ones: {}",
          fmt::join(obstacles, "; ")));
    }
    if (is_first) migration.say("Checking that the groups of ordered topics consume.");
    GANTRY_TRY(migration.pause(std::chrono::seconds(1)));
  }
}

// Brokers accept sends to a read-only topic. So producers count as stopped only when the old queues
// have received nothing for the last quarter of the time that clients need to refresh their routes.
Result<void> await_last_sends(Migration& migration, const OrderedTopics& topics) {
  const auto quarter = migration.options.settle / 4;
  migration.say("Waiting for the producers of ordered topics to stop; their sends fail meanwhile.");
  GANTRY_TRY(migration.pause(migration.options.settle - quarter));
  const auto deadline = std::chrono::steady_clock::now() + quarter + migration.options.wait;
  for (std::map<std::string, std::int64_t> earlier;;) {
    std::map<std::string, std::int64_t> stored;
    for (const auto& [topic, evidence] : topics) {
      Holdings holdings;
      for (const MigrationSet& source : migration.sources) {
        if (source.topics.contains(topic))
          GANTRY_TRY(add_backlog(migration, source, topic, holdings));
      }
      stored[topic] = holdings.stored;
    }
    const auto differs = std::ranges::mismatch(stored, earlier).in1;
    if (differs == stored.end()) return {};
    if (!earlier.empty() && std::chrono::steady_clock::now() >= deadline) {
      return migration_refused(fmt::format(
          "a producer still sends to the old queues of {}; restart it and run this command again, "
          "because other sends to ordered topics fail until then",
          differs->first));
    }
    earlier = std::move(stored);
    GANTRY_TRY(migration.pause(quarter));
  }
}

// Lets consumers read each topic on its target as soon as the sources have drained it.
Result<void> release_when_drained(Migration& migration, OrderedTopics held) {
  constexpr int kLooksPerReport = 10;
  const auto deadline = std::chrono::steady_clock::now() + migration.options.wait;
  for (int look = 1; !held.empty(); ++look) {
    std::set<std::string> obstacles;
    OrderedTopics drained = held;
    for (MigrationSet& source : migration.sources) {
      const auto backlog = GANTRY_TRY(backlog_of(migration, source, held));
      for (const Holding& holding : backlog.items) {
        obstacles.insert(with_remedy(migration, holding));
        drained.erase(holding.topic);
      }
    }
    for (const auto& [topic, evidence] : drained) {
      GANTRY_TRY(ordered_target(migration, topic).set_writable(true));
      migration.say(fmt::format("Topic {} has moved in order.", topic));
      held.erase(topic);
    }
    if (held.empty()) break;
    if (look % kLooksPerReport == 0)
      migration.say(fmt::format("Waiting for: {}.", fmt::join(obstacles, "; ")));
    if (std::chrono::steady_clock::now() >= deadline || !migration.pause(std::chrono::seconds(1))) {
      return migration_refused(
          fmt::format("new messages of ordered topics are stored, but not delivered before "
                      "this command is run again and these have been consumed: {}",
                      fmt::join(obstacles, "; ")));
    }
  }
  return {};
}

Result<void> move_in_order(Migration& migration, const OrderedTopics& ordered) {
  OrderedTopics stopped;
  for (const auto& [topic, evidence] : ordered) {
    if (is_writable(ordered_target(migration, topic).config)) continue;
    GANTRY_TRY(stop_ordered_sends(migration, topic));
    stopped[topic] = evidence;
  }
  if (!stopped.empty()) GANTRY_TRY(await_last_sends(migration, stopped));
  for (const auto& [topic, evidence] : stopped) {
    GANTRY_TRY(ordered_target(migration, topic).set_permission(kPermInherit | kPermWrite));
  }
  return release_when_drained(migration, ordered);
}

Result<void> move_at_once(Migration& migration, const std::string& topic) {
  for (TopicPart& part : topic_parts(migration, migration.targets, topic))
    GANTRY_TRY(part.set_writable(true));
  for (TopicPart& part : topic_parts(migration, migration.sources, topic))
    GANTRY_TRY(part.set_writable(false));
  return {};
}

// Producers that ask a NameServer without the targets would be left with no queue.
Result<void> check_targets_are_registered(const Migration& migration) {
  for (const std::string& address : (*migration.context.name_server())->addresses()) {
    const auto info =
        GANTRY_TRY(client::NameServer(migration.context.connections(), {address}).cluster_info());
    for (const MigrationSet& target : migration.targets) {
      if (info.broker_addr_table.contains(target.name)) continue;
      return migration_refused(fmt::format("NameServer {} does not know {}; check its namesrvAddr",
                                           address, target.name));
    }
  }
  return {};
}

// Without one of its sources, an ordered topic would look drained too early.
Result<void> check_sources_are_registered(const Migration& migration, const TopicOrder& order) {
  if (order.ordered.empty()) return migration.require_sources();
  if (migration.options.allows_reordering) return {};
  GANTRY_TRY(migration.require_sources(
      ". Start it, or release the ordered topics that wait for it with --allow-reordering"));
  return require_no_missing_source(migration);
}

Result<void> check_order_is_decided(Migration& migration, const TopicOrder& order) {
  const MigrationOptions& options = migration.options;
  for (const auto& [topic, evidence] : order.ordered) {
    if (options.keeps_order) {
      GANTRY_TRY(check_order_can_be_kept(migration, topic));
    } else {
      migration.context.warn(
          fmt::format("the keys of topic {} move to other queues, and {}", topic, evidence));
    }
  }
  if (options.allows_reordering) return {};
  std::vector<std::string> undecided;
  for (const auto& [topic, evidence] : order.undecided)
    undecided.push_back(fmt::format("{} ({})", topic, evidence));
  for (const auto& [topic, evidence] : order.of_offline_groups) {
    if (options.keeps_order) {
      undecided.push_back(fmt::format("{} ({})", topic, evidence));
    } else {
      migration.context.warn(
          fmt::format("the keys of topic {} move to other queues, and {}", topic, evidence));
    }
  }
  if (!undecided.empty()) {
    return migration_refused(fmt::format(
        "these topics may be ordered: {}. Name each with --ordered or --unordered, or choose "
        "--allow-reordering",
        fmt::join(undecided, ", ")));
  }
  if (order.ordered.empty() || options.keeps_order) return {};
  return migration_refused(
      "there are ordered topics; choose --keep-order, which pauses their sends, or "
      "--allow-reordering");
}

Result<void> check_no_broadcast_is_stopped(const Migration& migration) {
  const BroadcastGroups groups = find_broadcast_groups(migration);
  if (groups.stopped.empty()) return {};
  return migration_refused(fmt::format(
      "these groups have no consumers and no offsets: {}. If one broadcasts, it would miss the "
      "messages that arrive before it starts again. Start it, or add {}, or {} for all",
      fmt::join(groups.stopped, ", "), ignore_option(NameKind::kGroup, "NAME"),
      ignore_option(NameKind::kHolding, Holding{Holding::Kind::kStopped}.kind_name())));
}

// Returns the topics for which a source still accepts sends.
client::Names topics_to_move(const Migration& migration) {
  client::Names topics;
  for (const MigrationSet& source : migration.sources) {
    for (const auto& [name, topic] : source.topics) {
      if (migration.ignores(NameKind::kTopic, name)) continue;
      if (is_writable(topic)) topics.insert(name);
      if (!is_writable_nowhere(migration, name)) continue;
      migration.context.warn(
          fmt::format("topic {} is writable nowhere; is a broker set down?", name));
    }
  }
  return topics;
}

// Makes the new queues readable, and closes them again unless all clients reach them. For an
// ordered topic, only the set that will receive its sends is opened.
Result<void> open_for_consumers(Migration& migration, const client::Names& moving,
                                const OrderedTopics& kept) {
  std::vector<TopicPart> opened;
  for (const std::string& topic : moving) {
    const auto sources = topic_parts(migration, migration.sources, topic);
    if (std::ranges::none_of(sources, is_readable,
                             [](const TopicPart& part) { return part.config; }))
      continue;
    for (TopicPart& part : topic_parts(migration, migration.targets, topic)) {
      if (!is_closed(part.config) ||
          (kept.contains(topic) && &part.config != &ordered_target(migration, topic).config))
        continue;
      GANTRY_TRY(part.set_permission(kPermRead));
      opened.push_back(part);
    }
  }
  // A client refreshes its routes, and only then sends a heartbeat to the new brokers.
  auto arrived = require_arrivals(migration, moving, 2 * migration.options.settle);
  for (std::size_t i = 0; !arrived && i < opened.size(); ++i) {
    if (const auto closed = opened[i].set_permission(0); !closed) {
      migration.context.warn("some new queues stay readable: " + closed.error().message);
      break;
    }
  }
  return arrived;
}

}  // namespace

Result<void> switch_writes(Migration& migration) {
  GANTRY_TRY(check_copy(migration));
  GANTRY_TRY(check_targets_are_registered(migration));
  const auto order = GANTRY_TRY(find_ordered_topics(migration));
  GANTRY_TRY(check_sources_are_registered(migration, order));
  GANTRY_TRY(check_order_is_decided(migration, order));
  const OrderedTopics kept = migration.options.keeps_order ? order.ordered : OrderedTopics();
  client::Names moving = topics_to_move(migration);
  if (!moving.empty()) GANTRY_TRY(check_no_broadcast_is_stopped(migration));
  GANTRY_TRY(check_groups_consume(migration, kept));

  GANTRY_TRY(copy_metadata(migration));
  for (const MigrationSet& target : migration.targets) {
    if (!target.is_retired()) continue;
    record_set(migration, target);
    GANTRY_TRY(migration.set_retired(target, false));
  }
  if (!moving.empty()) GANTRY_TRY(open_for_consumers(migration, moving, kept));
  for (const auto& [topic, evidence] : order.ordered) moving.insert(topic);
  for (const std::string& topic : moving) {
    if (!kept.contains(topic)) GANTRY_TRY(move_at_once(migration, topic));
  }
  const auto switched = std::chrono::steady_clock::now();
  GANTRY_TRY(move_in_order(migration, kept));
  return close_drained_topics(migration, switched);
}

}  // namespace gantry::cli
