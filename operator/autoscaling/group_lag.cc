// SPDX-License-Identifier: Apache-2.0
#include "operator/autoscaling/group_lag.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

namespace gantry::ops {
namespace {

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
  if (answer && (!answer->term || !answer->loads || answer->loads->empty() ||
                 answer->loads->size() > names.size()))
    return make_error(ErrorCode::kCorrupt, "the response lacks the loads of the groups");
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
    auto answer =
        GANTRY_TRY(ask_for_loads(leader, groups.subspan(readings.size()), set.is_draining));
    for (protocol::GroupLoad& load : *answer.loads)
      readings.push_back({std::move(load), *answer.term});
  }
  return readings;
}

}  // namespace gantry::ops
