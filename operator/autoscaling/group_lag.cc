// SPDX-License-Identifier: Apache-2.0
#include "operator/autoscaling/group_lag.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>

#include "protocol/group_topics.h"
#include "protocol/lite.h"
#include "protocol/topic_placement.h"

namespace gantry::ops {
namespace {

using protocol::GroupLoad;

constexpr std::int32_t kLitesListed = 1000;

// Adds the lag in the topic's queues, without deleted messages. Returns the number of queues.
Result<std::int32_t> add_queues(client::Broker& leader, const std::string& group,
                                const std::string& topic, bool is_draining, GroupLoad& load) {
  auto consumed = GANTRY_TRY(leader.consume_stats(group, topic));
  // A drain waits for exact offsets, which only a running consumer advances. A group that last
  // broadcast must not stay at zero consumers either.
  if (is_draining || consumed.broadcasts.value_or(false)) {
    for (auto& [queue, offsets] : consumed.offset_table) offsets.unconsumed.reset();
  }
  const auto queues = static_cast<std::int32_t>(consumed.offset_table.size());
  const auto is_behind = [](const auto& entry) { return entry.second.lag() > 0; };
  if (std::ranges::none_of(consumed.offset_table, is_behind)) return queues;
  const auto stored = GANTRY_TRY(leader.topic_stats(topic));
  for (const auto& [queue, offsets] : consumed.offset_table) {
    const auto found = stored.offset_table.find(queue);
    load.lag += offsets.lag(found == stored.offset_table.end() ? 0 : found->second.min_offset);
  }
  return queues;
}

Result<std::int32_t> add_topic(client::Broker& leader, const std::string& group,
                               const std::string& topic, bool is_draining, GroupLoad& load) {
  const auto config = leader.topic_config(topic);
  if (!config && config.error().code == ErrorCode::kNotFound) return 0;
  if (!config) return std::unexpected(config.error());
  if (placement_of(*config) == protocol::Placement::kRetired) return 0;
  const auto lites = GANTRY_TRY(consumes_lites(leader, group, *config));
  if (!lites) return add_queues(leader, group, topic, is_draining, load);
  const auto info = GANTRY_TRY(leader.lite_group(group, kLitesListed));
  load.lag += info.lag;
  load.lite_topics = info.most ? std::ssize(*info.most) : 0;
  return config->read_queue_nums;
}

Result<GroupLoad> load_at_earlier_release(client::Broker& leader, const GroupTopics& wanted,
                                          bool is_draining) {
  const std::string& group = wanted.group;
  GroupLoad load;
  std::vector<std::string> retries{protocol::retry_topic(group)};
  for (const std::string& topic : wanted.topics) {
    load.queues.push_back(GANTRY_TRY(add_topic(leader, group, topic, is_draining, load)));
    retries.push_back(protocol::pop_retry_topic(group, topic));
    retries.push_back(protocol::pop_retry_topic_v2(group, topic));
  }
  for (const std::string& topic : retries)
    GANTRY_TRY(add_queues(leader, group, topic, is_draining, load));
  const auto members = leader.consumers(group);
  if (!members && members.error().code != ErrorCode::kNotFound)
    return std::unexpected(members.error());
  load.consumers = members ? std::ssize(members->connection_set) : 0;
  load.broadcasts = members && members->message_model == protocol::MessageModel::kBroadcasting;
  if (load.lag == 0) return load;
  const auto quota = GANTRY_TRY(leader.throttling_of(group));
  load.is_throttled = !quota.empty();
  return load;
}

// Requests the loads of as many of the first `groups` as fit into one request.
Result<protocol::Summaries> ask_for_loads(client::Broker& leader,
                                          std::span<const GroupTopics> groups, bool is_draining) {
  constexpr std::size_t kNamesMax = protocol::SummariesHeader::kNamesMax;
  std::map<std::string_view, std::size_t> positions;
  std::vector<std::string_view> topics, names;
  std::vector<std::string> lists;
  for (const GroupTopics& wanted : groups.first(std::min(groups.size(), kNamesMax))) {
    if (!names.empty() && topics.size() + wanted.topics.size() > kNamesMax) break;
    std::vector<std::size_t> own;
    for (const std::string& topic : wanted.topics) {
      const auto [entry, is_new] = positions.try_emplace(topic, topics.size());
      if (is_new) topics.push_back(topic);
      own.push_back(entry->second);
    }
    names.push_back(wanted.group);
    lists.push_back(fmt::format("{}", fmt::join(own, ",")));
  }
  const auto joined = [](const auto& list) { return fmt::format("{}", fmt::join(list, ";")); };
  auto answer = leader.summaries({.topics = joined(topics),
                                  .groups = joined(names),
                                  .for_scaling = true,
                                  .group_topics = joined(lists),
                                  .ignores_filters = is_draining});
  if (answer && answer->loads && (answer->loads->empty() || answer->loads->size() > names.size()))
    return make_error(ErrorCode::kCorrupt, "the response has the wrong number of groups");
  return answer;
}

}  // namespace

Result<bool> consumes_lites(client::Broker& leader, const std::string& group,
                            const protocol::TopicConfig& topic) {
  if (!topic.has_lites()) return false;
  const auto bound = leader.bound_topic(group);
  if (bound) return *bound == topic.topic_name;
  if (bound.error().code == ErrorCode::kInvalidArgument) return false;
  return std::unexpected(bound.error());
}

Result<std::vector<LoadReading>> read_loads(client::Connections& connections, const BrokerSet& set,
                                            std::span<const GroupTopics> groups) {
  if (set.leader.empty()) return make_error(ErrorCode::kUnavailable, set.problem);
  client::Broker leader(connections, set.leader);
  std::vector<LoadReading> readings;
  while (readings.size() < groups.size()) {
    auto answer = ask_for_loads(leader, groups.subspan(readings.size()), set.is_draining);
    if (!answer && answer.error().code != ErrorCode::kUnsupported)
      return std::unexpected(answer.error());
    if (!answer || !answer->loads) break;
    for (GroupLoad& load : *answer->loads) readings.push_back({std::move(load), answer->term});
  }
  for (const GroupTopics& wanted : groups.subspan(readings.size())) {
    auto load = GANTRY_TRY(load_at_earlier_release(leader, wanted, set.is_draining));
    readings.push_back({std::move(load)});
  }
  return readings;
}

}  // namespace gantry::ops
