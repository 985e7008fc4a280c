// SPDX-License-Identifier: Apache-2.0
#include "client/set_tables.h"

#include <fmt/core.h>

#include <algorithm>

#include "protocol/group_topics.h"

namespace gantry::client {

const protocol::TopicConfig* SetTables::find_topic(std::string_view topic) const {
  const auto found = topics.find(topic);
  return found == topics.end() ? nullptr : &found->second;
}

std::int64_t SetTables::offset_of(std::string_view topic, std::string_view group,
                                  std::int32_t queue) const {
  const auto found = offsets.find({std::string(topic), std::string(group)});
  return found != offsets.end() && found->second.contains(queue) ? found->second.at(queue) : -1;
}

Result<void> read_topics(Connections& connections, SetTables& set) {
  Broker leader(connections, set.leader);
  auto all = GANTRY_TRY(leader.topic_configs());
  const auto system = GANTRY_TRY(leader.system_topics());
  for (const std::string& name : system) all.erase(name);
  set.topics.clear();
  set.group_topics.clear();
  for (auto& [name, config] : all) {
    if (name == set.name || name.starts_with("rmq_sys_")) continue;
    const bool is_of_group = protocol::is_retry_topic(name) || protocol::is_dlq_topic(name);
    (is_of_group ? set.group_topics : set.topics).emplace(name, std::move(config));
  }
  return {};
}

Result<void> read_groups(Connections& connections, SetTables& set) {
  Broker leader(connections, set.leader);
  auto groups = GANTRY_TRY(leader.group_table());
  auto offsets = GANTRY_TRY(leader.consumer_offsets());
  set.groups = std::move(groups);
  set.offsets = std::move(offsets);
  return {};
}

Result<void> read_modes(Connections& connections, SetTables& set) {
  auto modes = Broker(connections, set.leader).request_modes();
  // RocketMQ 4 has no POP.
  if (!modes && modes.error().code != ErrorCode::kUnsupported)
    return std::unexpected(std::move(modes).error());
  set.modes = std::move(modes).value_or(protocol::MessageRequestModeTable());
  return {};
}

bool SetTables::is_bound(std::string_view group, std::string_view topic) const {
  const auto found = groups.groups.find(group);
  if (found == groups.groups.end()) return false;
  const auto bound = found->second.attributes.find("lite.bind.topic");
  return bound != found->second.attributes.end() && bound->second == topic;
}

Names groups_of(Sets sets, const std::string& topic) {
  Names groups;
  for (const SetTables* const set : sets) {
    for (auto at = set->offsets.lower_bound({topic, ""});
         at != set->offsets.end() && at->first.first == topic; ++at) {
      const std::string& group = at->first.second;
      if (set->groups.groups.contains(group) && !set->is_bound(group, topic)) groups.insert(group);
    }
  }
  return groups;
}

Result<QueueEnds> read_queue_ends(Connections& connections, const SetTables& set,
                                  const std::string& topic) {
  Broker leader(connections, set.leader);
  const auto stats = GANTRY_TRY(leader.topic_stats(topic));
  QueueEnds queues;
  for (const auto& [queue, ends] : stats.offset_table) queues[queue.queue_id] = ends;
  // RocketMQ's statistics leave out queues that are only readable.
  const protocol::TopicConfig* const config = set.find_topic(topic);
  for (std::int32_t id = 0; config != nullptr && id < config->read_queue_nums; ++id) {
    if (queues.contains(id)) continue;
    const auto first = leader.min_offset({topic, {}, id}), end = leader.max_offset({topic, {}, id});
    if (!first || !end) return std::unexpected((first ? end : first).error());
    queues[id] = {.min_offset = *first, .max_offset = *end};
  }
  return queues;
}

std::string attribute_changes(const protocol::TopicConfig* known,
                              const protocol::TopicConfig& wanted) {
  const auto had = known == nullptr ? decltype(wanted.attributes)() : known->attributes;
  std::string text;
  for (const auto& [key, value] : wanted.attributes) {
    const auto found = had.find(key);
    if (found == had.end() || found->second != value) text += fmt::format("+{}={},", key, value);
  }
  for (const auto& [key, value] : had) {
    if (!wanted.attributes.contains(key)) text += fmt::format("-{},", key);
  }
  if (!text.empty()) text.pop_back();
  return text;
}

}  // namespace gantry::client
