// SPDX-License-Identifier: Apache-2.0
#include "cli/migrate/holdings.h"

#include <fmt/core.h>

#include <cstdlib>
#include <set>

#include "client/messages_left.h"
#include "client/pop_records.h"
#include "protocol/group_topics.h"
#include "protocol/properties.h"
#include "state/system_topics.h"

namespace gantry::cli {
namespace {

using client::kReviveTopicPrefix;
using HoldingKind = Holding::Kind;
// Apache's proxies broadcast their heartbeats to each other. An old one is of no use.
constexpr std::string_view kProxySyncGroup = "CID_DefaultHeartBeatSyncerTopic";

// Counts the messages of a queue from `offset` on.
Result<std::int64_t> count_from(client::Broker& broker, std::string_view topic, std::int32_t id,
                                std::int64_t offset) {
  const protocol::MessageQueue queue{std::string(topic), {}, id};
  const auto first = broker.min_offset(queue), end = broker.max_offset(queue);
  if (!first || !end) return first ? end : first;
  return std::max<std::int64_t>(0, *end - std::max(*first, offset));
}

std::int64_t delay_levels(const MigrationSet& set) {
  return 1 + std::ranges::count(set.settings.value("messageDelayLevel"), ' ');
}

Result<void> add_delay_levels(client::Broker& broker, const MigrationSet& set, Holdings& holdings) {
  auto delivered = GANTRY_TRY(broker.delay_offsets());
  for (std::int32_t level = 1; level <= delay_levels(set); ++level) {
    const auto count =
        GANTRY_TRY(count_from(broker, state::kScheduleTopic, level - 1, delivered[level]));
    holdings.add({HoldingKind::kDelayed, count, fmt::format("level {}", level)});
  }
  return {};
}

Result<void> add_unacknowledged(const client::Broker& broker, std::int64_t now_ms,
                                Holdings& holdings) {
  client::PopRecords records(client::PopRecords::Depth::kNewest);
  GANTRY_TRY(records.update(broker, now_ms, now_ms));
  std::map<std::pair<std::string, std::string>, std::int64_t> counts;
  for (const auto& [lease, end_ms] : records.leases()) ++counts[{lease.topic, lease.group}];
  for (const auto& [key, count] : counts)
    holdings.add({HoldingKind::kUnacknowledged, count, key.first, key.second});
  return {};
}

// A revive queue's offset stops at the last completed POP, so the acks after it are not counted.
Result<std::int64_t> count_unmatched(client::Broker& broker, const protocol::MessageQueue& queue,
                                     std::int64_t offset) {
  for (;;) {
    auto count = count_from(broker, queue.topic, queue.queue_id, offset);
    if (!count || *count == 0) return count;
    const auto pulled = GANTRY_TRY(broker.pull(queue, offset, 32));
    if (std::ranges::count(pulled.messages, "ck", &client::Message::tag) > 0 ||
        pulled.answer.next_offset <= offset)
      return count;
    offset = pulled.answer.next_offset;
  }
}

// `in_wheel` is RocketMQ's second count of timers. The counts by topic can be too low after a
// crash.
Result<void> add_timers_and_pops(const Migration& migration, const MigrationSet& set,
                                 std::int64_t in_wheel, Holdings& holdings) {
  client::Broker broker = migration.broker(set);
  std::int64_t pop_records = 0;
  if (set.settings.is_on("timerWheelEnable")) {
    const auto metrics = GANTRY_TRY(broker.timer_metrics());
    for (const auto& [topic, timers] : metrics.topics) {
      if (timers.count <= 0) continue;
      in_wheel -= timers.count;
      if (topic.starts_with(kReviveTopicPrefix)) {
        pop_records += timers.count;
      } else {
        holdings.add({HoldingKind::kTimers, timers.count, topic});
      }
    }
    holdings.add({HoldingKind::kTimers, in_wheel});
  }
  if (set.is_gantry) return {};  // its lag includes unacknowledged messages
  if (pop_records > 0) {
    GANTRY_TRY(add_unacknowledged(broker, migration.context.env.clock.wall_ms(), holdings));
  }
  const std::string revive_topic = std::string(kReviveTopicPrefix) + set.cluster;
  for (std::int32_t id = 0; id < std::atoi(set.settings.value("reviveQueueNum").c_str()); ++id) {
    const std::int64_t done = set.offset_of(revive_topic, "CID_RMQ_SYS_REVIVE_GROUP", id);
    const auto count = GANTRY_TRY(count_unmatched(broker, {revive_topic, {}, id}, done + 1));
    pop_records += count;
  }
  holdings.add({HoldingKind::kPopRecords, pop_records});
  return {};
}

Holding::Obstacle obstacle_of(const MigrationSet& set, const std::string& topic,
                              const std::string& group) {
  using enum Holding::Obstacle;
  if (group.empty() || protocol::is_dlq_topic(topic)) return kNone;
  const std::string_view origin = protocol::popped_topic(group, topic);
  const protocol::TopicConfig* const config = set.find_topic(origin);
  if (config != nullptr && !is_readable(*config)) return kUnreadable;
  const auto online = set.online.find(group);
  if (online == set.online.end()) return kOffline;
  const auto& subscribed = online->second.subscription_table;
  const bool has_left = config != nullptr && !subscribed.empty() && !subscribed.contains(origin);
  return has_left ? kUnsubscribed : kNone;
}

// The gRPC clients that use the proxy inside this broker.
Result<void> add_proxy_clients(const Migration& migration, const MigrationSet& set,
                               Holdings& holdings) {
  if (set.is_gantry) return {};
  const auto producers = GANTRY_TRY(migration.grpc_producers(set));
  client::Names ids;
  for (const auto& [topic, id] : producers) ids.insert(id);
  for (const auto& [group, members] : set.online) {
    for (const protocol::ClientConnection& member : members.connection_set) {
      if (is_grpc_client(member.client_id)) ids.insert(member.client_id);
    }
  }
  holdings.add({HoldingKind::kProxyClients, std::ssize(ids)});
  return {};
}

// Reads a system queue from `offset` on. Returns false if it cannot read all.
bool add_real_topics(client::Broker& broker, const protocol::MessageQueue& queue,
                     std::int64_t offset, std::int64_t& budget, client::Names& topics) {
  const auto count = count_from(broker, queue.topic, queue.queue_id, offset);
  if (!count || (budget -= *count) < 0) return false;
  for (std::int64_t left = *count; left > 0;) {
    const auto pulled = broker.pull(queue, offset, 32);
    if (!pulled || pulled->answer.next_offset <= offset) return false;
    for (const client::Message& message : pulled->messages)
      topics.emplace(message.property(protocol::property::kRealTopic));
    left -= std::ssize(pulled->messages);
    offset = pulled->answer.next_offset;
  }
  return true;
}

std::string remedy_for_lag(const Holding& holding, std::string_view step) {
  const std::string ignore = ignore_option(NameKind::kGroup, holding.group);
  switch (holding.obstacle) {
    case Holding::Obstacle::kNone:
      break;
    case Holding::Obstacle::kOffline:
      return fmt::format(
          "no consumer of {} is connected, unless through a proxy; start one, or give up its "
          "messages with {}",
          holding.group, ignore);
    case Holding::Obstacle::kUnsubscribed:
      return fmt::format(
          "the consumers of {} no longer subscribe to {}; give up its messages with {}",
          holding.group, holding.topic, ignore);
    case Holding::Obstacle::kUnreadable:
      return fmt::format("{} is not readable on the old broker; if it has moved, {} reopens it",
                         protocol::popped_topic(holding.group, holding.topic), step);
  }
  return {};
}

}  // namespace

bool Holding::is_ignored(const IgnoredNames& ignored) const {
  return ignored.has(NameKind::kHolding, kind_name()) || ignored.has(NameKind::kGroup, group) ||
         ignored.has(kind == Kind::kUncounted ? NameKind::kSetting : NameKind::kTopic, topic);
}

std::string Holding::text() const {
  return fmt::format("{} {}{}{}", kind_name(), count, topic.empty() ? "" : " in " + topic,
                     group.empty() ? "" : " of group " + group);
}

std::string Holding::remedy(bool is_back) const {
  const std::string_view step = is_back ? "`gantry migrate back`" : "`gantry migrate switch`";
  const std::string ignore_topic = ignore_option(NameKind::kTopic, topic);
  switch (kind) {
    case Kind::kWritable:
      return fmt::format("run {}", step);
    case Kind::kWritableNowhere:
      return fmt::format("start the set that has {}, or if it is read-only on purpose, add {}",
                         topic, ignore_topic);
    case Kind::kRetries:
      if (!group.empty()) return remedy_for_lag(*this, step);
      [[fallthrough]];
    case Kind::kUnread:
      return fmt::format("no group consumes {}; keep it until retention, or add {}", topic,
                         ignore_topic);
    case Kind::kLag:
      return remedy_for_lag(*this, step);
    case Kind::kDeadLetters:
      return fmt::format(
          "after the switch, run `gantry dlq resend {} --queue {}:0 --limit {}`, then add {}",
          topic.substr(protocol::kDlqTopicPrefix.size()), broker, count, ignore_topic);
    case Kind::kBroadcast:
      return fmt::format("check that the consumers of {} have caught up, then add {}, also to {}",
                         group, ignore_option(NameKind::kGroup, group), step);
    case Kind::kStopped:
      return fmt::format("if {} broadcasts, start it and let it catch up; if it is unused, add {}",
                         group, ignore_option(NameKind::kGroup, group));
    case Kind::kUncounted:
      return fmt::format("check yourself that {} holds no messages, then add {}", topic,
                         ignore_option(NameKind::kSetting, topic));
    case Kind::kProxyClients:
      return "gRPC clients use the proxy inside this broker; give them the address of a proxy in "
             "cluster mode";
    case Kind::kDelayed:
    case Kind::kTimers:
    case Kind::kUnacknowledged:
    case Kind::kPopRecords:
    case Kind::kTransactions:
      break;
  }
  return {};
}

Result<void> add_backlog(const Migration& migration, const MigrationSet& set,
                         const std::string& topic, Holdings& holdings) {
  const auto queues =
      GANTRY_TRY(client::read_queue_ends(migration.context.connections(), set, topic));
  for (const auto& [id, bounds] : queues) holdings.stored += bounds.max_offset;

  client::Names groups = client::groups_of(migration.source_tables(), topic);
  bool is_broadcast = false;
  for (const auto& [group, members] : set.online) {
    if (members.message_model == protocol::MessageModel::kClustering) continue;
    groups.erase(group);
    if (!members.subscription_table.contains(topic)) continue;
    if (group != kProxySyncGroup)
      holdings.add({HoldingKind::kBroadcast, std::ssize(members.connection_set), topic, group});
    is_broadcast = true;
  }
  const HoldingKind kind = protocol::is_retry_topic(topic) ? HoldingKind::kRetries
                           : protocol::is_dlq_topic(topic) ? HoldingKind::kDeadLetters
                           : groups.empty()                ? HoldingKind::kUnread
                                                           : HoldingKind::kLag;
  if (groups.empty() && !is_broadcast) groups.emplace();
  for (const std::string& group : groups) {
    holdings.add({kind, client::count_unconsumed(set, topic, group, queues), topic, group,
                  obstacle_of(set, topic, group), set.name});
  }
  return {};
}

BroadcastGroups find_broadcast_groups(const Migration& migration) {
  BroadcastGroups found;
  client::Names active;
  for (const MigrationSet& source : migration.sources) {
    for (const auto& [key, offsets] : source.offsets) active.insert(key.second);
    for (const auto& [group, members] : source.online) {
      active.insert(group);
      if (members.message_model == protocol::MessageModel::kBroadcasting &&
          group != kProxySyncGroup)
        found.online.insert(group);
    }
  }
  if (migration.ignores(NameKind::kHolding, Holding{HoldingKind::kStopped}.kind_name()))
    return found;
  for (const MigrationSet& source : migration.sources) {
    for (const auto& [group, config] : source.groups.groups) {
      if (!active.contains(group) && group != kProxySyncGroup && config.consume_broadcast_enable &&
          !migration.ignores(NameKind::kGroup, group))
        found.stopped.insert(group);
    }
  }
  return found;
}

bool is_writable_nowhere(const Migration& migration, const std::string& topic) {
  const auto takes_it = [&](const MigrationSet& set) {
    const auto found = set.topics.find(topic);
    return found != set.topics.end() && (is_writable(found->second) || is_held(found->second));
  };
  return std::ranges::none_of(migration.sources, takes_it) &&
         std::ranges::none_of(migration.targets, takes_it);
}

Result<Holdings> find_holdings(const Migration& migration, const MigrationSet& set) {
  Holdings holdings;
  client::Broker broker = migration.broker(set);
  auto info = GANTRY_TRY(broker.runtime_info());
  const auto number = [&](const char* key) -> std::int64_t {
    return std::atoll(info[key].c_str());
  };

  const auto open = GANTRY_TRY(
      set.is_gantry
          ? number("gantryOpenTransactions")
          : count_from(broker, state::kTransHalfTopic, 0,
                       set.offset_of(state::kTransHalfTopic, state::kTransactionGroup, 0)));
  holdings.add({HoldingKind::kTransactions, open});
  GANTRY_TRY(add_timers_and_pops(
      migration, set, number("timerCongestNum") + number("timerOffsetBehind"), holdings));
  GANTRY_TRY(add_delay_levels(broker, set, holdings));
  for (const auto& [topic, config] : set.group_topics)
    GANTRY_TRY(add_backlog(migration, set, topic, holdings));
  for (const auto& [name, topic] : set.topics) {
    GANTRY_TRY(add_backlog(migration, set, name, holdings));
    if (is_writable(topic)) holdings.add({HoldingKind::kWritable, topic.write_queue_nums, name});
    if (is_writable_nowhere(migration, name))
      holdings.add({HoldingKind::kWritableNowhere, 1, name});
  }
  // No request counts the messages that these features hold.
  for (const char* key :
       {"enableLmq", "popConsumerKVServiceEnable", "timerRocksDBEnable", "transRocksDBEnable"}) {
    if (set.settings.is_on(key)) holdings.add({HoldingKind::kUncounted, 1, key});
  }
  GANTRY_TRY(add_proxy_clients(migration, set, holdings));
  const BroadcastGroups broadcast = find_broadcast_groups(migration);
  for (const std::string& group : broadcast.stopped) {
    if (set.groups.groups.contains(group)) holdings.add({HoldingKind::kStopped, 1, {}, group});
  }
  return holdings;
}

AwaitedTopics find_awaited_topics(const Migration& migration, const MigrationSet& set,
                                  const Holdings& holdings) {
  std::int64_t budget = 20'000;  // messages
  client::Broker broker = migration.broker(set);
  AwaitedTopics awaited;
  if (std::ranges::count(holdings.items, HoldingKind::kTransactions, &Holding::kind) > 0) {
    const std::int64_t checked = set.offset_of(state::kTransHalfTopic, state::kTransactionGroup, 0);
    awaited.is_complete =
        !set.is_gantry &&
        add_real_topics(broker, {std::string(state::kTransHalfTopic), {}, 0},
                        std::max<std::int64_t>(checked, 0), budget, awaited.names);
  }
  if (std::ranges::count(holdings.items, HoldingKind::kDelayed, &Holding::kind) == 0)
    return awaited;
  auto delivered = broker.delay_offsets();
  awaited.is_complete &= delivered.has_value();
  for (std::int32_t level = 1; awaited.is_complete && level <= delay_levels(set); ++level) {
    awaited.is_complete =
        add_real_topics(broker, {std::string(state::kScheduleTopic), {}, level - 1},
                        (*delivered)[level], budget, awaited.names);
  }
  return awaited;
}

}  // namespace gantry::cli
