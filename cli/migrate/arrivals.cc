// SPDX-License-Identifier: Apache-2.0
#include "cli/migrate/arrivals.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "cli/common/wait.h"
#include "cli/migrate/holdings.h"
#include "client/messages_left.h"
#include "protocol/consumer_running_info.h"
#include "protocol/request_fields.h"
#include "protocol/request_headers.h"

namespace gantry::cli {
namespace {

using MemberIds = client::Names;

constexpr std::string_view kProxyAdvice =
    " (a broker with --enable-proxy sends gRPC clients to its own gRPC port on every host; move "
    "them to a proxy in cluster mode first)";

MemberIds ids_of(const protocol::ConsumerConnection& members) {
  MemberIds ids;
  for (const auto& member : members.connection_set) ids.insert(member.client_id);
  return ids;
}

// One survey of the clients. It reads the ends of each target's queues once.
class ArrivalSurvey {
 public:
  ArrivalSurvey(Migration& migration, const client::Names& topics)
      : migration_(migration), topics_(topics) {}

  // `known_broadcasters` are members seen in an earlier survey. They must not stop before arriving.
  Result<std::optional<std::string>> check_group(const std::string& group,
                                                 const client::Names& topics_with_offsets,
                                                 MemberIds& known_broadcasters) {
    MemberIds all = known_broadcasters;
    client::Names subscribed;
    bool broadcasts = !known_broadcasters.empty();
    std::map<std::string, MemberIds> connected;
    for (const auto* side : {&migration_.sources, &migration_.targets}) {
      for (const MigrationSet& set : *side) {
        const auto members = migration_.broker(set).consumers(group);
        if (!members && members.error().code == ErrorCode::kNotFound) continue;
        if (!members) return std::unexpected(members.error());
        all.merge(MemberIds(connected[set.name] = ids_of(*members)));
        broadcasts |= members->message_model == protocol::MessageModel::kBroadcasting;
        for (const auto& [topic, filter] : members->subscription_table) subscribed.insert(topic);
      }
    }
    if (broadcasts) known_broadcasters = all;
    if (broadcasts && subscribed.empty()) return "its broadcasting consumers have stopped";
    // A consumer that assigns its queues by hand may name no subscription.
    for (const std::string& topic : subscribed.empty() ? topics_with_offsets : subscribed) {
      for (const MigrationSet& target : migration_.targets) {
        if (!is_read_at(target, topic) || target.is_bound(group, topic)) continue;
        GroupAtTarget facts{target.name, topic, !all.empty(), broadcasts, all.size()};
        std::ranges::set_difference(all, connected[target.name],
                                    std::back_inserter(facts.unconnected));
        GANTRY_TRY(add_progress(target, group, facts));
        if (!target.is_gantry && !absence_of(facts))
          add_reported_readers(target, group, all, facts);
        if (broadcasts && !absence_of(facts)) add_own_offsets(target, group, all, facts);
        if (auto absence = absence_of(facts)) return absence;
      }
    }
    return std::nullopt;
  }

  // A gRPC producer is in one group for each of its topics, which has the topic's name.
  Result<void> check_producers(Absences& absences) {
    const std::string_view kind = Holding{Holding::Kind::kProxyClients}.kind_name();
    if (migration_.ignores(NameKind::kHolding, kind)) return {};
    for (const MigrationSet& source : migration_.sources) {
      const auto at_source = GANTRY_TRY(migration_.grpc_producers(source));
      if (at_source.empty() || source.is_gantry) continue;
      for (const MigrationSet& target : migration_.targets) {
        auto at_target = GANTRY_TRY(migration_.grpc_producers(target));
        for (const auto& [topic, id] : at_source) {
          if (!is_read_at(target, topic) || at_target.contains({topic, id})) continue;
          absences[ignore_option(NameKind::kHolding, kind)] = fmt::format(
              "producers of {}: {} is not connected to {}, so all its sends would fail{}", topic,
              id, target.name, kProxyAdvice);
        }
      }
    }
    return {};
  }

 private:
  bool is_read_at(const MigrationSet& target, const std::string& topic) const {
    const protocol::TopicConfig* const config = target.find_topic(topic);
    return topics_.contains(topic) && config != nullptr && is_readable(*config);
  }

  Result<void> add_progress(const MigrationSet& target, const std::string& group,
                            GroupAtTarget& facts) {
    auto [known, is_new] = ends_.try_emplace({target.name, facts.topic});
    if (is_new) {
      known->second = GANTRY_TRY(
          client::read_queue_ends(migration_.context.connections(), target, facts.topic));
    }
    // Until the topic has moved, its messages on the target are from an earlier time.
    if (is_writable(target.topics.at(facts.topic)))
      facts.backlog = client::count_unconsumed(target, facts.topic, group, known->second);
    facts.has_consumed =
        facts.backlog < client::count_unconsumed(target, facts.topic, {}, known->second);
    if (!facts.is_online || !target.is_gantry) return {};
    const protocol::ConsumeStatsHeader wanted{
        .group = group, .topic = facts.topic, .topics = {}, .with_readers = true};
    const auto answer = GANTRY_TRY(migration_.broker(target).ask(
        make_request(protocol::RequestCode::kGetConsumeStats, wanted)));
    const auto stats = GANTRY_TRY(protocol::ConsumeStats::from_json(answer.body));
    std::vector<std::int32_t> readers;
    for (const auto& [queue, entry] : stats.offset_table) {
      if (entry.readers) readers.push_back(*entry.readers);
    }
    if (!readers.empty()) facts.readers = std::move(readers);
    return {};
  }

  // RocketMQ does not count readers, but most consumers report the queues that they hold.
  void add_reported_readers(const MigrationSet& target, const std::string& group,
                            const MemberIds& members, GroupAtTarget& facts) {
    std::vector<std::int32_t> readers(
        static_cast<std::size_t>(std::max(target.topics.at(facts.topic).read_queue_nums, 0)));
    bool holds_any = false;
    for (const std::string& id : members) {
      const auto report = migration_.report_of(target, group, id);
      if (!report) return;
      for (const auto& [queue, held] : report->queues) {
        if (queue.topic != facts.topic) continue;
        holds_any = true;
        if (queue.broker_name == target.name && queue.queue_id >= 0 &&
            queue.queue_id < std::ssize(readers))
          ++readers[static_cast<std::size_t>(queue.queue_id)];
      }
    }
    if (holds_any) facts.readers = std::move(readers);
  }

  // A Java consumer stores its offset for an empty queue when its first long poll ends.
  void add_own_offsets(const MigrationSet& target, const std::string& group,
                       const MemberIds& members, GroupAtTarget& facts) {
    for (const std::string& id : members) {
      const auto report = migration_.report_of(target, group, id);
      const auto lacks_offset = [&](const auto& held) {
        return held.first.topic == facts.topic && held.first.broker_name == target.name &&
               held.second.commit_offset < 0;
      };
      if (report && std::ranges::any_of(report->queues, lacks_offset))
        facts.without_offsets.push_back(id);
    }
  }

  Migration& migration_;
  const client::Names& topics_;
  std::map<std::pair<std::string, std::string>, client::QueueEnds> ends_;  // by set and topic
};

}  // namespace

std::optional<std::string> absence_of(const GroupAtTarget& group) {
  if (!group.unconnected.empty()) {
    const std::string& id = group.unconnected.front();
    return fmt::format("{} is not connected to {}{}", id, group.set,
                       is_grpc_client(id) ? kProxyAdvice : "");
  }
  if (group.readers) {
    const auto needed = static_cast<std::int32_t>(group.broadcasts ? group.members : 1);
    const auto unread =
        std::ranges::count_if(*group.readers, [&](std::int32_t count) { return count < needed; });
    if (unread > 0) {
      return fmt::format("{} {} of the {} queues of {} on {}; are its queues assigned by hand?",
                         group.broadcasts ? "not every consumer reads" : "no consumer reads",
                         unread, group.readers->size(), group.topic, group.set);
    }
  }
  if (!group.without_offsets.empty()) {
    return fmt::format("{} has stored no offset for {} on {} yet", group.without_offsets.front(),
                       group.topic, group.set);
  }
  if (group.broadcasts || group.has_consumed || group.backlog == 0) return std::nullopt;
  return fmt::format("it has consumed none of the {} messages of {} on {}{}", group.backlog,
                     group.topic, group.set, group.is_online ? "" : ", and is offline");
}

Result<Absences> await_arrivals(Migration& migration, const client::Names& topics,
                                std::chrono::milliseconds patience) {
  struct Expected {
    client::Names topics_with_offsets;
    MemberIds broadcasters;
  };
  std::map<std::string, Expected> expected;
  for (const MigrationSet& source : migration.sources) {
    for (const auto& [group, members] : source.online) expected[group];
    for (const auto& [key, offsets] : source.offsets) {
      if (topics.contains(key.first) && source.groups.groups.contains(key.second))
        expected[key.second].topics_with_offsets.insert(key.first);
    }
  }
  std::erase_if(expected, [&](const auto& group) {
    return migration.ignores(NameKind::kGroup, group.first);
  });
  const auto deadline = std::chrono::steady_clock::now() + patience;
  for (bool is_first = true;; is_first = false) {
    ArrivalSurvey survey(migration, topics);
    Absences absences;
    for (auto& [group, known] : std::exchange(expected, {})) {
      const auto absence =
          GANTRY_TRY(survey.check_group(group, known.topics_with_offsets, known.broadcasters));
      if (!absence) continue;
      absences[ignore_option(NameKind::kGroup, group)] =
          fmt::format("group {}: {}", group, absence.value_or(""));
      expected[group] = std::move(known);
    }
    GANTRY_TRY(survey.check_producers(absences));
    if (absences.empty() || std::chrono::steady_clock::now() >= deadline) return absences;
    if (is_first) migration.say("Waiting for clients to reach the new queues.");
    GANTRY_TRY(migration.pause(std::chrono::seconds(1)));
    for (MigrationSet& target : migration.targets) GANTRY_TRY(migration.refresh_offsets(target));
  }
}

Result<void> require_arrivals(Migration& migration, const client::Names& topics,
                              std::chrono::milliseconds patience) {
  const auto absences = GANTRY_TRY(await_arrivals(migration, topics, patience));
  if (absences.empty()) return {};
  return migration_refused(fmt::format(
      "these clients have not reached the new brokers: {}. Fix them, or leave them behind with {}",
      fmt::join(std::views::values(absences), "; "), fmt::join(std::views::keys(absences), " ")));
}

client::Names moved_topics(const Migration& migration) {
  client::Names moved;
  for (const MigrationSet& target : migration.targets) {
    for (const auto& [name, topic] : target.topics) {
      if (is_writable(topic) && !is_held(topic) && !migration.ignores(NameKind::kTopic, name))
        moved.insert(name);
    }
  }
  return moved;
}

}  // namespace gantry::cli
