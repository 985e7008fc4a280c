// SPDX-License-Identifier: Apache-2.0
#include "operator/broker_sets/messages_left.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <map>
#include <set>
#include <string_view>

namespace gantry::ops {
namespace {

constexpr std::string_view kDelayLevel = "scheduleMessageOffset_";  // "next,end" of each level
constexpr const char* kOpenTransactions = "gantryOpenTransactions";

std::int64_t number(std::string_view text) {
  std::int64_t value = 0;
  std::from_chars(text.data(), text.data() + text.size(), value);
  return value;
}

Result<void> add_undecided(client::Broker& leader, std::vector<std::string>& left) {
  const auto info = leader.leader_runtime_info();
  if (!info) return std::unexpected(info.error());
  std::int64_t delayed = 0;
  for (const auto& [key, value] : *info) {
    const std::size_t comma = value.find(',');
    if (!key.starts_with(kDelayLevel) || comma == std::string::npos) continue;
    const std::string_view ends = value;
    delayed += std::max<std::int64_t>(0, number(ends.substr(comma + 1)) - number(ends));
  }
  if (delayed > 0) left.push_back(fmt::format("{} delayed messages are not due yet", delayed));
  const auto open = info->find(kOpenTransactions);
  if (open == info->end()) {  // an older version leads
    left.emplace_back("its leader does not report whether transactions are open");
  } else if (number(open->second) > 0) {
    left.push_back(fmt::format("{} transactions are open", open->second));
  }
  return {};
}

Result<void> add_timers(client::Broker& leader, std::vector<std::string>& left) {
  const auto timers = leader.timer_metrics();
  if (!timers) return std::unexpected(timers.error());
  for (const auto& [topic, waiting] : timers->topics) {
    if (waiting.count <= 0) continue;
    left.push_back(
        fmt::format("{} messages of {} wait for their delivery time", waiting.count, topic));
  }
  return {};
}

// Of topics that have any; those of the broker itself do not count.
Result<std::map<std::string, protocol::TopicStatsTable>> stored_messages(client::Broker& leader) {
  const auto topics = leader.topic_configs();
  if (!topics) return std::unexpected(topics.error());
  const auto system = leader.system_topics();
  if (!system) return std::unexpected(system.error());
  const std::set<std::string_view> own(system->begin(), system->end());
  std::map<std::string, protocol::TopicStatsTable> stored;
  for (const auto& [topic, config] : *topics) {
    if (own.contains(topic)) continue;
    auto stats = leader.topic_stats(topic);
    if (!stats) return std::unexpected(std::move(stats).error());
    const bool any = std::ranges::any_of(stats->offset_table, [](const auto& entry) {
      return entry.second.max_offset > entry.second.min_offset;
    });
    if (any) stored.emplace(topic, *std::move(stats));
  }
  return stored;
}

// Whether it waits for messages of that topic as far as this set knows. One that is online says
// what it subscribes to; those who broadcast keep their own offsets.
Result<bool> consumes(client::Broker& leader, const std::string& group, const std::string& topic) {
  const auto online = leader.consumers(group);
  if (!online && online.error().code == ErrorCode::kNotFound) return true;
  if (!online) return std::unexpected(online.error());
  return online->message_model != protocol::MessageModel::kBroadcasting &&
         online->subscription_table.contains(topic);
}

using GroupsByTopic = std::map<std::string, std::set<std::string>, std::less<>>;

// Offsets of a group that was deleted do not count.
Result<void> add_groups(client::Broker& leader, GroupsByTopic& groups_by_topic) {
  const auto existing = leader.groups();
  if (!existing) return std::unexpected(existing.error());
  for (auto& [topic, groups] : groups_by_topic) {
    const auto found = leader.groups_of_topic(topic);
    if (!found) return std::unexpected(found.error());
    for (const std::string& group : *found) {
      if (!existing->contains(group) || groups.contains(group)) continue;
      const auto waits = consumes(leader, group, topic);
      if (!waits) return std::unexpected(waits.error());
      if (*waits) groups.insert(group);
    }
  }
  return {};
}

Result<std::int64_t> not_consumed(client::Broker& leader, const std::string& group,
                                  const std::string& topic,
                                  const protocol::TopicStatsTable& stored) {
  const auto progress = leader.consume_stats(group, topic);
  if (!progress) return std::unexpected(progress.error());
  std::int64_t messages = 0;
  for (const auto& [queue, ends] : stored.offset_table) {
    // Queues that nobody may read any more are not among those of the group.
    const auto offsets = progress->offset_table.find(queue);
    const bool known = offsets != progress->offset_table.end();
    // What was deleted before it was consumed does not count.
    const std::int64_t from =
        std::max(known ? offsets->second.consumer_offset : 0, ends.min_offset);
    messages += std::max<std::int64_t>(0, ends.max_offset - from);
  }
  return messages;
}

std::int64_t messages_in(const protocol::TopicStatsTable& stored) {
  std::int64_t messages = 0;
  for (const auto& [queue, ends] : stored.offset_table) {
    messages += ends.max_offset - ends.min_offset;
  }
  return messages;
}

}  // namespace

Result<std::vector<std::string>> messages_left(client::Broker& leader,
                                               std::vector<client::Broker>& others) {
  std::vector<std::string> left;
  GANTRY_TRY(add_undecided(leader, left));
  GANTRY_TRY(add_timers(leader, left));
  const auto stored = stored_messages(leader);
  if (!stored) return std::unexpected(stored.error());
  GroupsByTopic groups_by_topic;
  for (const auto& [topic, stats] : *stored) groups_by_topic[topic];
  GANTRY_TRY(add_groups(leader, groups_by_topic));
  // One that was away for as long as this set was there has offsets at the others only.
  for (client::Broker& other : others) GANTRY_TRY(add_groups(other, groups_by_topic));
  for (const auto& [topic, groups] : groups_by_topic) {
    const protocol::TopicStatsTable& stats = stored->at(topic);
    if (groups.empty()) {
      left.push_back(
          fmt::format("no group consumes the {} messages of {}", messages_in(stats), topic));
    }
    for (const std::string& group : groups) {
      const auto messages = not_consumed(leader, group, topic, stats);
      if (!messages) return std::unexpected(messages.error());
      if (*messages == 0) continue;
      left.push_back(
          fmt::format("the group {} has not consumed {} messages of {}", group, *messages, topic));
    }
  }
  return left;
}

}  // namespace gantry::ops
