// SPDX-License-Identifier: Apache-2.0
#include "cli/migrate/old_queues.h"

#include <fmt/core.h>

#include <algorithm>

#include "cli/migrate/arrivals.h"
#include "protocol/group_topics.h"

namespace gantry::cli {
namespace {

// Returns the topics that several consumers of one group share, each with the largest such count.
SlowTopics shared_topics(const Migration& migration) {
  SlowTopics shared;
  for (const MigrationSet& source : migration.sources) {
    for (const auto& [group, members] : source.online) {
      const std::size_t count = members.connection_set.size();
      if (count < 2 || members.message_model != protocol::MessageModel::kClustering) continue;
      for (const auto& [topic, filter] : members.subscription_table) {
        if (source.topics.contains(topic)) shared[topic] = std::max(shared[topic], count);
      }
    }
  }
  return shared;
}

// The topics that have moved, and whose groups still read them on the source.
client::Names open_topics(const Migration& migration, const MigrationSet& source) {
  client::Names open = moved_topics(migration);
  std::erase_if(open, [&](const std::string& topic) {
    const protocol::TopicConfig* const config = source.find_topic(topic);
    return config == nullptr || config->perm != protocol::kPermRead ||
           client::groups_of(migration.source_tables(), topic).empty();
  });
  return open;
}

Result<void> reopen_if_needed(const Migration& migration, MigrationSet& source) {
  std::vector<protocol::TopicConfig*> closed;
  for (const std::string& topic : moved_topics(migration)) {
    const auto found = source.topics.find(topic);
    if (found != source.topics.end() && is_closed(found->second)) closed.push_back(&found->second);
  }
  if (closed.empty()) return {};
  const auto holdings = GANTRY_TRY(find_holdings(migration, source));
  for (protocol::TopicConfig* const topic : closed) {
    const auto waits_there = [&](const Holding& holding) {
      return holding.obstacle == Holding::Obstacle::kUnreadable &&
             protocol::popped_topic(holding.group, holding.topic) == topic->topic_name &&
             !holding.is_ignored(migration.options.ignored);
    };
    if (std::ranges::none_of(holdings.items, waits_there)) continue;
    GANTRY_TRY(set_permission(migration.broker(source), *topic, protocol::kPermRead));
    migration.say(fmt::format("{}: reopened topic {}, which has messages to consume", source.name,
                              topic->topic_name));
  }
  return {};
}

// The topics of one source that may be closed soon, with Holdings::stored at the last check.
using DrainingTopics = std::map<std::string, std::optional<std::int64_t>>;

// Closes the topics that are drained and have received no message since the last check.
Result<void> close_still_topics(const Migration& migration, MigrationSet& source,
                                DrainingTopics& draining) {
  GANTRY_TRY(migration.refresh_offsets(source));
  const auto holdings = GANTRY_TRY(find_holdings(migration, source));
  const AwaitedTopics awaited = find_awaited_topics(migration, source, holdings);
  for (auto& [topic, earlier] : std::exchange(draining, {})) {
    const Drain drain = drain_of(topic, holdings, awaited, migration.options.ignored);
    if (drain == Drain::kSlow) continue;
    Holdings now;
    GANTRY_TRY(add_backlog(migration, source, topic, now));
    if (drain == Drain::kSoon || earlier != now.stored) {
      draining[topic] = now.stored;
      continue;
    }
    GANTRY_TRY(set_permission(migration.broker(source), source.topics.at(topic), 0));
    migration.say(fmt::format("{}: closed the drained topic {}", source.name, topic));
  }
  return {};
}

}  // namespace

Drain drain_of(const std::string& topic, const Holdings& holdings, const AwaitedTopics& awaited,
               const IgnoredNames& ignored) {
  using enum Holding::Kind;
  if (awaited.may_include(topic)) return Drain::kSlow;
  Drain drain = Drain::kDone;
  for (const Holding& holding : holdings.items) {
    // POP consumers get their retries only together with the topic.
    const bool is_pop_retry =
        protocol::is_retry_topic(holding.topic) &&
        (holding.topic.ends_with('_' + topic) || holding.topic.ends_with('+' + topic));
    const bool is_of_any_topic = holding.topic.empty() || holding.kind == kUncounted;
    if (holding.topic != topic && !is_pop_retry && !is_of_any_topic) continue;
    // Only the user knows whether broadcasting consumers have caught up.
    const bool has_obstacle =
        holding.obstacle != Holding::Obstacle::kNone || holding.kind == kBroadcast;
    if (has_obstacle && holding.is_ignored(ignored)) continue;
    if (has_obstacle || holding.kind == kTimers || holding.kind == kUncounted) return Drain::kSlow;
    if (holding.kind != kTransactions && holding.kind != kProxyClients) drain = Drain::kSoon;
  }
  return drain;
}

// With this many, a consumer that has all old queues still gets half as many new ones as the
// others.
std::int32_t queues_beside_old_ones(std::int32_t old_queues, std::size_t consumers) {
  constexpr std::int64_t kQueuesMax = 256;
  const std::int64_t wanted = 2 * std::int64_t{old_queues} * static_cast<std::int64_t>(consumers);
  return std::max(old_queues, static_cast<std::int32_t>(std::min(wanted, kQueuesMax)));
}

Result<SlowTopics> find_slow_topics(const Migration& migration) {
  SlowTopics shared = shared_topics(migration), slow;
  for (const MigrationSet& source : migration.sources) {
    if (shared.empty()) break;
    const auto holdings = GANTRY_TRY(find_holdings(migration, source));
    const AwaitedTopics awaited = find_awaited_topics(migration, source, holdings);
    for (const auto& [topic, consumers] : shared) {
      if (source.topics.contains(topic) &&
          drain_of(topic, holdings, awaited, migration.options.ignored) == Drain::kSlow)
        slow[topic] = consumers;
    }
  }
  return slow;
}

bool has_topic_to_close(const Migration& migration, const MigrationSet& source,
                        const Holdings& holdings) {
  const client::Names open = open_topics(migration, source);
  if (open.empty()) return false;
  const AwaitedTopics awaited = find_awaited_topics(migration, source, holdings);
  return std::ranges::any_of(open, [&](const std::string& topic) {
    return drain_of(topic, holdings, awaited, migration.options.ignored) == Drain::kDone;
  });
}

Result<void> close_drained_topics(Migration& migration,
                                  std::chrono::steady_clock::time_point switched) {
  constexpr int kLooks = 5;
  std::map<MigrationSet*, DrainingTopics> draining;
  for (MigrationSet& source : migration.sources) {
    GANTRY_TRY(migration.refresh_offsets(source));
    GANTRY_TRY(reopen_if_needed(migration, source));
    for (const std::string& topic : open_topics(migration, source)) draining[&source][topic];
  }
  const auto left = switched + migration.options.settle - std::chrono::steady_clock::now();
  if (!draining.empty() && left.count() > 0) {
    migration.say("Waiting for producers to leave the old queues, to close the drained topics.");
    GANTRY_TRY(migration.pause(std::chrono::ceil<std::chrono::milliseconds>(left)));
  }
  for (int look = 0; look < kLooks && !draining.empty(); ++look) {
    if (look > 0) GANTRY_TRY(migration.pause(migration.options.settle / (kLooks - 1)));
    for (auto& [source, topics] : draining)
      GANTRY_TRY(close_still_topics(migration, *source, topics));
    std::erase_if(draining, [](const auto& source) { return source.second.empty(); });
  }
  return {};
}

}  // namespace gantry::cli
