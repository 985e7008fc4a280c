// SPDX-License-Identifier: Apache-2.0
#include "cli/top/top_data.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "cli/common/group_data.h"
#include "cli/common/refusal.h"
#include "cli/common/runtime_info.h"
#include "cli/common/topic_data.h"

namespace gantry::cli {
namespace {

constexpr std::int64_t kListNamesUs = 10'000'000;
// Asking an unreachable leader costs a timeout, so it is retried only after this time.
constexpr std::int64_t kLeaveSilentUs = 5'000'000;

// Makes `known` contain exactly the names in `found`. An existing entry keeps its numbers, unless
// its brokers have changed.
template <class Map, class Found, class Brokers>
void take_names(Map& known, const Found& found, const Brokers& brokers_of) {
  std::erase_if(known, [&](const auto& entry) { return !found.contains(entry.first); });
  for (const auto& [name, value] : found) {
    auto& looked = known[name];
    auto brokers = brokers_of(value);
    if (looked.brokers == brokers) continue;
    looked = {};
    looked.brokers = std::move(brokers);
  }
}

// Returns the entries, least recently queried first.
template <class Map>
std::vector<typename Map::value_type*> in_asking_order(Map& all) {
  std::vector<typename Map::value_type*> entries;
  for (auto& entry : all) entries.push_back(&entry);
  std::ranges::sort(entries, {}, [](const auto* entry) {
    return std::tie(entry->second.asked_us, entry->first);
  });
  return entries;
}

template <class Entries>
std::vector<std::string> names_at(const std::string& broker, const Entries& entries) {
  std::vector<std::string> names;
  for (const auto* entry : entries) {
    if (std::ranges::count(entry->second.brokers, broker) > 0) names.push_back(entry->first);
  }
  return names;
}

}  // namespace

Outcome TopData::refresh(std::chrono::milliseconds budget) {
  const std::int64_t begin_us = now_us();
  const auto nodes = GANTRY_TRY(context_.brokers());
  refresh_sets(nodes);
  // Empty tables would look like an empty cluster.
  const auto refusing = std::ranges::find_if(sets_, is_access_refusal, &SetRow::error);
  if (leaders_.empty() && refusing != sets_.end()) return fail_for_cluster(refusing->error);
  if (names_us_ == 0 || begin_us - names_us_ > kListNamesUs) {
    if (auto listed = refresh_names(); !listed) return fail_for_cluster(listed.error());
    if (!leaders_.empty()) names_us_ = begin_us;
  }
  const auto topics = in_asking_order(topics_);
  const auto groups = in_asking_order(groups_);
  Sources sources;
  for (const auto& [set, leader] : leaders_) {
    sources.try_emplace(set, context_, leader.address, names_at(set, topics), names_at(set, groups),
                        false);
  }
  for (std::size_t i = 0; i < std::max(topics.size(), groups.size()); ++i) {
    if (now_us() - begin_us >= std::chrono::microseconds(budget).count() ||
        context_.env.stop.stop_requested()) {
      break;
    }
    if (i < topics.size()) look(topics[i]->first, topics[i]->second, sources);
    if (i < groups.size()) look(groups[i]->first, groups[i]->second, sources);
  }
  return {};
}

void TopData::refresh_sets(const std::vector<BrokerNode>& nodes) {
  sets_.clear();
  leaders_.clear();
  for (const BrokerNode& node : nodes) {  // sorted by cluster and name
    if (sets_.empty() || sets_.back().cluster != node.cluster || sets_.back().name != node.name) {
      SetRow& set = sets_.emplace_back();
      set.cluster = node.cluster;
      set.name = node.name;
    }
    ++sets_.back().members;
    if (!node.master()) continue;
    sets_.back().leader = node.address;
    ask_leader(sets_.back());
    if (sets_.back().error.empty()) leaders_[node.name] = node;
  }
}

void TopData::ask_leader(SetRow& set) {
  const auto silent = silent_.find(set.leader);
  if (silent != silent_.end() && now_us() - silent->second.since_us < kLeaveSilentUs) {
    set.error = silent->second.error;
    return;
  }
  const auto info = context_.broker(set.leader).leader_runtime_info();
  if (!info) {
    set.error = info.error().message;
    silent_[set.leader] = {now_us(), set.error};
    return;
  }
  silent_.erase(set.leader);
  set.in_per_s = number_of(*info, "putTps");
  set.out_per_s = number_of(*info, "getTransferredTps");
  set.disk_ratio = number_of(*info, "commitLogDiskRatio");
}

Outcome TopData::refresh_names() {
  std::vector<BrokerNode> leaders;
  for (const auto& [name, node] : leaders_) leaders.push_back(node);
  auto topics = GANTRY_TRY(collect_topics(context_, leaders));
  keep_own_topics(topics);
  auto groups = GANTRY_TRY(collect_groups(context_, leaders));
  std::erase_if(groups, [](const auto& entry) { return is_system_group(entry.first); });
  take_names(topics_, topics, [](const ListedTopic& topic) {
    std::vector<std::string> names;
    for (const auto& [broker, config] : topic.brokers) names.push_back(broker);
    return names;
  });
  take_names(groups_, groups, [](const GroupInfo& group) {
    std::vector<std::string> names;
    for (const BrokerNode& node : group.brokers) names.push_back(node.name);
    return names;
  });
  return {};
}

// If a broker is missing, the old numbers stay, because a partial sum would look like a change.
void TopData::look(const std::string& name, Topic& topic, Sources& sources) {
  topic.asked_us = now_us();
  std::int64_t end = 0;
  std::int64_t messages = 0;
  for (const std::string& broker : topic.brokers) {
    const auto source = sources.find(broker);
    if (source == sources.end()) return;
    const auto summary = source->second.topic(name);
    if (!summary) return;
    for (std::size_t i = 0; i < summary->max_offsets.size(); ++i) {
      end += summary->max_offsets[i];
      messages += summary->max_offsets[i] - summary->min_offsets[i];
    }
  }
  if (topic.end_us > 0) {
    const double seconds = static_cast<double>(topic.asked_us - topic.end_us) / 1e6;
    topic.row.in_per_s = std::max(0.0, static_cast<double>(end - topic.end) / seconds);
  }
  topic.row.topic = name;
  topic.row.messages = messages;
  topic.end = end;
  topic.end_us = topic.asked_us;
}

void TopData::look(const std::string& name, Group& group, Sources& sources) {
  group.asked_us = now_us();
  GroupRow row{.group = name};
  for (const std::string& broker : group.brokers) {
    const auto source = sources.find(broker);
    if (source == sources.end()) return;
    if (const auto summary = source->second.group(name)) {
      row.lag += summary->lag;
      row.out_per_s += summary->consume_tps;
      continue;
    }
    const auto stats = collect_stats(context_, name, "", {leaders_.at(broker)});
    if (!stats) return;
    row.lag += total_lag(*stats);
    row.out_per_s += stats->consume_tps;
  }
  group.row = std::move(row);
}

std::vector<TopicRow> TopData::topics() const {
  std::vector<TopicRow> rows;
  for (const auto& [name, topic] : topics_) {
    if (!topic.row.topic.empty()) rows.push_back(topic.row);
  }
  return rows;
}

std::vector<GroupRow> TopData::groups() const {
  std::vector<GroupRow> rows;
  for (const auto& [name, group] : groups_) {
    if (!group.row.group.empty()) rows.push_back(group.row);
  }
  return rows;
}

}  // namespace gantry::cli
