// SPDX-License-Identifier: Apache-2.0
#include "broker/common/stats.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "protocol/group_topics.h"

namespace gantry::broker {

void BrokerStats::limit(std::size_t bytes) {
  item_budget_.set_bytes_max(bytes);
  group_budget_.set_bytes_max(bytes / 2);
}

bool BrokerStats::has_capacity_for_counters() {
  constexpr std::size_t kBytes = 256, kWatchedBytes = 1024;
  return group_budget_.admit(groups_.size() * kBytes + watched_.size() * kWatchedBytes, kBytes)
      .has_value();
}

GroupTopicStats& BrokerStats::new_group_topic() {
  return has_capacity_for_counters() ? entry(groups_, key_) : uncounted_;
}

DeliveryCounts BrokerStats::watch(std::string_view topic, std::string_view group,
                                  std::int64_t now_us) {
  constexpr std::size_t kKeyBytesMax = 768;
  const std::string key = group_topic_key(topic, group);
  if (!watched_.contains(key) && (key.size() > kKeyBytesMax || !has_capacity_for_counters()))
    return {};
  Watched& watched = entry(watched_, key);
  watched.asked_us = now_us;
  return watched.deliveries;
}

DeliveryCounts* BrokerStats::find_watched(std::string_view topic, std::string_view group) {
  if (watched_.empty()) return nullptr;
  const auto found = watched_.find(key_.assign(topic).append("@").append(group));
  return found == watched_.end() ? nullptr : &found->second.deliveries;
}

void BrokerStats::forget_watched_before(std::int64_t time_us) {
  std::erase_if(watched_, [&](const auto& entry) { return entry.second.asked_us < time_us; });
}

bool BrokerStats::has_capacity_for_item() {
  std::size_t count = 0;
  for (const StringMap<StatsItem>& of_name : items_) count += of_name.size();
  return item_budget_.admit(count * StatsItem::kBytes, StatsItem::kBytes).has_value();
}

void BrokerStats::erase_items(const std::string& key, std::initializer_list<StatName> names) {
  for (const StatName name : names) items_[static_cast<std::size_t>(name)].erase(key);
}

bool BrokerStats::keep_topics(const Exists& topic_exists, WorkBudget& budget) {
  last_topic_.forget();
  return kept_topics_.keep_if(topics_, budget, [&](const auto& entry) {
    if (topic_exists(entry.first)) return true;
    erase_items(entry.first, {StatName::kTopicPutNums, StatName::kTopicPutSize});
    return false;
  });
}

bool BrokerStats::keep_groups(const Exists& topic_exists, const Exists& group_exists,
                              WorkBudget& budget) {
  return kept_groups_.keep_if(groups_, budget, [&](const auto& entry) {
    const std::string_view key = entry.first;
    const std::size_t at = key.find('@');
    if (topic_exists(key.substr(0, at)) && group_exists(key.substr(at + 1))) return true;
    erase_items(entry.first,
                {StatName::kGroupGetNums, StatName::kGroupGetSize, StatName::kSendBackPutNums});
    return false;
  });
}

void BrokerStats::count_put(TopicStats& stats, MessageType type, std::uint64_t record_bytes,
                            std::uint64_t body_bytes) {
  const auto t = static_cast<std::size_t>(type);
  ++stats.put_messages;
  stats.put_bytes += record_bytes;
  ++stats.put_by_type[t];
  std::size_t bucket = 0;
  while (bucket < kSizeBounds.size() && body_bytes > kSizeBounds[bucket]) ++bucket;
  ++stats.size_buckets[t][bucket];
  stats.size_sum[t] += body_bytes;
  ++put_messages;
  if (!stats.of_system) ++day_.put_now;
  put_bytes += record_bytes;
}

void BrokerStats::count_put_latency(std::int64_t ms, std::uint64_t messages) {
  const auto bucket =
      static_cast<std::size_t>(std::ranges::lower_bound(kPutBounds, ms) - kPutBounds.begin());
  put_latency[bucket] += messages;
  put_entire_time_max_ms = std::max(put_entire_time_max_ms, ms);
}

std::int64_t BrokerStats::put_latency_ms(double quantile) const {
  const auto total = std::accumulate(put_latency.begin(), put_latency.end(), std::uint64_t{0});
  const double wanted = quantile * static_cast<double>(total);
  std::uint64_t seen = 0;
  std::int64_t bound = 0;
  for (std::size_t i = 0; i < kPutBounds.size(); ++i) {
    seen += put_latency[i];
    if (static_cast<double>(seen) >= wanted) break;
    bound = kPutBounds[i];
  }
  return bound;
}

std::optional<StatName> stat_name(std::string_view text) {
  static constexpr std::pair<std::string_view, StatName> kNames[] = {
      {"TOPIC_PUT_NUMS", StatName::kTopicPutNums},
      {"TOPIC_PUT_SIZE", StatName::kTopicPutSize},
      {"GROUP_GET_NUMS", StatName::kGroupGetNums},
      {"GROUP_GET_SIZE", StatName::kGroupGetSize},
      {"SNDBCK_PUT_NUMS", StatName::kSendBackPutNums},
      {"BROKER_PUT_NUMS", StatName::kBrokerPutNums},
      {"BROKER_GET_NUMS", StatName::kBrokerGetNums}};
  for (const auto& [name, value] : kNames) {
    if (name == text) return value;
  }
  return std::nullopt;
}

const StatsItem& BrokerStats::item(StatName name, std::string_view key) const {
  static const StatsItem kNever;
  const auto it = items(name).find(key);
  return it == items(name).end() ? kNever : it->second;
}

void BrokerStats::sample_item(StatName name, std::string_view key, std::int64_t now_ms,
                              std::uint64_t value, std::uint64_t times) {
  mutable_item(name, key).sample(now_ms, static_cast<std::int64_t>(value),
                                 static_cast<std::int64_t>(times));
}

// An item ignores a second sample of the same time, so a walk may visit a counter twice.
bool BrokerStats::sample(std::int64_t now_ms, std::string_view cluster, WorkBudget& budget) {
  constexpr WorkBudget::Cost kItemCost{1000};
  const auto has_rates = [&](StatName name, std::string_view key) {
    if (has_item(name, key)) return true;
    has_capacity_ = has_capacity_ && has_capacity_for_item();
    return has_capacity_;
  };
  const auto put = [&](StatName name, std::string_view key, std::uint64_t value,
                       std::uint64_t times) {
    budget.spend(kItemCost);
    sample_item(name, key, now_ms, value, times);
  };
  const auto sample_topic = [&](const auto& entry) {
    const auto& [name, t] = entry;
    if (!has_rates(StatName::kTopicPutNums, name)) return true;
    put(StatName::kTopicPutNums, name, t.put_messages, t.put_messages);
    put(StatName::kTopicPutSize, name, t.put_bytes, t.put_messages);
    return true;
  };
  const auto sample_group = [&](const auto& entry) {
    const auto& [name, g] = entry;
    if (!has_rates(StatName::kGroupGetNums, name)) return true;
    put(StatName::kGroupGetNums, name, g.get_messages, g.get_rpcs);
    put(StatName::kGroupGetSize, name, g.get_bytes, g.get_rpcs);
    put(StatName::kSendBackPutNums, name, g.send_back_messages, g.send_back_messages);
    return true;
  };
  if (sampling_ == Sampling::kNone) {
    sampling_ = Sampling::kTopics;
    has_capacity_ = true;
    sample_totals(now_ms, cluster);
  }
  if (sampling_ == Sampling::kTopics && !sampled_topics_.keep_if(topics_, budget, sample_topic))
    return false;
  sampling_ = Sampling::kGroups;
  if (!sampled_groups_.keep_if(groups_, budget, sample_group)) return false;
  sampling_ = Sampling::kNone;
  return true;
}

void BrokerStats::sample_totals(std::int64_t now_ms, std::string_view cluster) {
  sample_item(StatName::kBrokerPutNums, cluster, now_ms, put_messages, put_messages);
  sample_item(StatName::kBrokerGetNums, cluster, now_ms, get_messages, get_found);
  puts_.sample(now_ms, static_cast<std::int64_t>(put_messages));
  found_.sample(now_ms, static_cast<std::int64_t>(get_found));
  missed_.sample(now_ms, static_cast<std::int64_t>(get_miss));
  transferred_.sample(now_ms, static_cast<std::int64_t>(get_messages));

  const std::int64_t day_number = now_ms / (24LL * 3600 * 1000);
  if (day_number != day_number_) {
    if (day_number_ >= 0) {
      day_.put_yesterday_morning = day_.put_today_morning;
      day_.get_yesterday_morning = day_.get_today_morning;
      day_.put_today_morning = day_.put_now;
      day_.get_today_morning = day_.get_now;
    }
    day_number_ = day_number;
  }
}

GroupTopicStats& BrokerStats::count_get(std::string_view topic, std::string_view group,
                                        std::uint32_t messages, std::size_t bytes,
                                        std::int64_t spent_ms) {
  ++get_found;
  get_messages += messages;
  if (!is_system_topic_(topic)) day_.get_now += messages;
  get_bytes += bytes;
  get_entire_time_max_ms = std::max(get_entire_time_max_ms, spent_ms);
  if (group == protocol::kToolsGroup) return uncounted_;
  GroupTopicStats& entry = group_topic(topic, group);
  ++entry.get_rpcs;
  entry.get_messages += messages;
  entry.get_bytes += bytes;
  entry.get_latency_ms_sum += static_cast<std::uint64_t>(spent_ms);
  return entry;
}

}  // namespace gantry::broker
