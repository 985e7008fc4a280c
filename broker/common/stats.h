// SPDX-License-Identifier: Apache-2.0
// The hot-path counters, per topic and per (topic, group). They feed the metrics and the requests
// GET_BROKER_RUNTIME_INFO and VIEW_BROKER_STATS_DATA. Log shard only.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/bucket_walk.h"
#include "base/string_hash.h"
#include "broker/common/rpc_latency.h"
#include "broker/common/stats_item.h"
#include "memory/memory_budget.h"

namespace gantry::broker {

enum class MessageType : std::uint8_t { kNormal, kDelay, kTransaction, kFifo };

struct TopicStats {
  bool of_system = false;
  std::uint64_t put_messages = 0;
  std::uint64_t put_bytes = 0;
  std::array<std::uint64_t, 4> put_by_type{};  // message counts, indexed by MessageType
  // Message size histogram: <=1KiB, 4KiB, 512KiB, 1MiB, 2MiB, 4MiB, larger (RocketMQ's buckets).
  std::array<std::array<std::uint64_t, 7>, 4> size_buckets{};  // indexed by MessageType, then size
  std::array<std::uint64_t, 4> size_sum{};
  // Trends notes here the put_messages of its last sample, and their increase in that sample.
  mutable std::uint64_t sampled_messages = 0;
  mutable std::uint32_t sampled_increase = 0;
};

// A group's deliveries from one topic, as autoscaling needs them.
struct DeliveryCounts {
  std::int64_t messages = 0;
  std::int64_t repeated = 0;   // the deliveries that a later one has replaced
  std::uint64_t latest = 0;    // BrokerStats::get_found at the latest delivery; 0 if there was none
  bool shares_queues = false;  // whether the latest delivery was an unordered pop
};

struct GroupTopicStats {
  DeliveryCounts deliveries;
  std::uint64_t get_messages = 0;
  std::uint64_t get_bytes = 0;
  std::uint64_t get_rpcs = 0;
  std::uint64_t send_back_messages = 0;
  std::uint64_t dead_letters = 0;
  std::uint64_t get_latency_ms_sum = 0;
  mutable std::uint64_t sampled_messages = 0;  // get_messages at the last sample of Trends
};

// The statistics that a VIEW_BROKER_STATS_DATA request can ask for.
enum class StatName : std::uint8_t {
  kTopicPutNums,
  kTopicPutSize,
  kGroupGetNums,
  kGroupGetSize,
  kSendBackPutNums,
  kBrokerPutNums,
  kBrokerGetNums,
};
// Parses RocketMQ's name of a statistic, such as "TOPIC_PUT_NUMS".
std::optional<StatName> stat_name(std::string_view text);

class BrokerStats {
 public:
  static constexpr std::array<std::uint64_t, 6> kSizeBounds = {1 << 10, 4 << 10, 512 << 10,
                                                               1 << 20, 2 << 20, 4 << 20};
  // The upper bounds in ms of the put latency histogram in GET_BROKER_RUNTIME_INFO. An extra bucket
  // counts slower puts.
  static constexpr std::array<std::int64_t, 12> kPutBounds = {0,    10,   50,   100,  200,  500,
                                                              1000, 2000, 3000, 4000, 5000, 10000};

  // Sets two memory budgets: `bytes` for computing rates, and `bytes` / 2 for the per-group
  // counters. Both are unlimited by default.
  void limit(std::size_t bytes);
  // Drops what was counted for topics and groups that do not exist any more. These two and
  // sample() work in slices, and return true after the last.
  using Exists = std::function<bool(std::string_view name)>;
  bool keep_topics(const Exists& topic_exists, WorkBudget& budget);
  bool keep_groups(const Exists& topic_exists, const Exists& group_exists, WorkBudget& budget);
  // `is_system` identifies system topics. As in RocketMQ, the daily totals exclude them. Its
  // answers are cached, so set it before counting any message.
  void set_system_topics(Exists is_system) { is_system_topic_ = std::move(is_system); }

  TopicStats& topic(std::string_view name) {
    if (TopicStats* found = last_topic_.get(name)) return *found;
    auto it = topics_.find(name);
    if (it == topics_.end()) {
      it = topics_.emplace(name, TopicStats{.of_system = is_system_topic_(name)}).first;
    }
    return *last_topic_.remember(*it);
  }
  // Finds or creates the counters under the key `topic@group`, the format that RocketMQ uses.
  GroupTopicStats& group_topic(std::string_view topic, std::string_view group) {
    key_.assign(topic);
    key_.push_back('@');
    key_.append(group);
    const auto it = groups_.find(key_);
    return it != groups_.end() ? it->second : new_group_topic();
  }
  const GroupTopicStats* find_group_topic(std::string_view topic, std::string_view group) const {
    const auto it = groups_.find(group_topic_key(topic, group));
    return it != groups_.end() ? &it->second : nullptr;
  }
  static std::string group_topic_key(std::string_view topic, std::string_view group) {
    return std::string(topic).append("@").append(group);
  }
  const StringMap<TopicStats>& topics() const { return topics_; }
  const StringMap<GroupTopicStats>& groups() const { return groups_; }

  void count_put(TopicStats& stats, MessageType type, std::uint64_t record_bytes,
                 std::uint64_t body_bytes);
  void count_put_latency(std::int64_t ms, std::uint64_t messages = 1);
  // Returns the lower bound of the histogram bucket that contains the quantile.
  std::int64_t put_latency_ms(double quantile) const;

  // Samples all counters; call it every 10 s. Broker-wide totals are stored under the key
  // `cluster`.
  bool sample(std::int64_t now_ms, std::string_view cluster, WorkBudget& budget);
  // If `key` was never sampled, returns an item whose sums and rates are zero.
  const StatsItem& item(StatName name, std::string_view key) const;
  bool has_item(StatName name, std::string_view key) const {
    return items(name).find(key) != items(name).end();
  }
  // These are the broker-wide rates that GET_BROKER_RUNTIME_INFO reports.
  const RecentRate& puts() const { return puts_; }
  const RecentRate& found() const { return found_; }
  const RecentRate& missed() const { return missed_; }
  const RecentRate& transferred() const { return transferred_; }
  // Counts one response to a consumer. `spent_ms` is the time since the request arrived or, with
  // long polling, since the awaited messages arrived. Returns the counters of the topic and group.
  GroupTopicStats& count_get(std::string_view topic, std::string_view group, std::uint32_t messages,
                             std::size_t bytes, std::int64_t spent_ms);
  // Light message queues and their groups are too many to have counters of their own. watch() gives
  // one pair of them such counters, if memory allows. The other two functions find and drop those.
  DeliveryCounts watch(std::string_view topic, std::string_view group, std::int64_t now_us);
  DeliveryCounts* find_watched(std::string_view topic, std::string_view group);
  void forget_watched_before(std::int64_t time_us);
  struct Day {
    std::uint64_t put_yesterday_morning = 0, put_today_morning = 0, put_now = 0;
    std::uint64_t get_yesterday_morning = 0, get_today_morning = 0, get_now = 0;
  };
  const Day& day() const { return day_; }

  // These count the delayed, half and unacknowledged messages that were dropped because their topic
  // or group was deleted.
  std::uint64_t dropped_with_topic = 0, dropped_with_group = 0;
  std::uint64_t state_differences = 0;  // comparisons with the leader's state that have failed
  std::uint64_t put_messages = 0, put_bytes = 0, put_failed = 0;
  std::uint64_t get_messages = 0, get_bytes = 0, get_found = 0, get_miss = 0;
  std::int64_t put_entire_time_max_ms = 0, get_entire_time_max_ms = 0;
  std::array<std::uint64_t, 13> put_latency{};
  RpcLatency rpc;
  // In this histogram, request_code is the gRPC method's index and response_code is its status.
  RpcLatency grpc;

 private:
  struct Watched {
    DeliveryCounts deliveries;
    std::int64_t asked_us = 0;
  };

  template <class T>
  static T& entry(StringMap<T>& map, std::string_view key) {
    const auto it = map.find(key);
    return it != map.end() ? it->second : map.emplace(std::string(key), T{}).first->second;
  }
  const StringMap<StatsItem>& items(StatName name) const {
    return items_[static_cast<std::size_t>(name)];
  }
  StatsItem& mutable_item(StatName name, std::string_view key) {
    return entry(items_[static_cast<std::size_t>(name)], key);
  }
  GroupTopicStats& new_group_topic();  // adds an entry for key_ to groups_, if memory allows
  void erase_items(const std::string& key, std::initializer_list<StatName> names);
  void sample_item(StatName name, std::string_view key, std::int64_t now_ms, std::uint64_t value,
                   std::uint64_t times);
  void sample_totals(std::int64_t now_ms, std::string_view cluster);
  bool has_capacity_for_item();
  bool has_capacity_for_counters();

  memory::MemoryBudget item_budget_{"rates of topics and groups"},
      group_budget_{"counters of groups"};
  GroupTopicStats uncounted_;  // a dummy entry for groups that exceed the memory budget
  std::array<StringMap<StatsItem>, 7> items_;
  RecentRate puts_, found_, missed_, transferred_;
  Exists is_system_topic_ = [](std::string_view) { return false; };
  Day day_;
  std::int64_t day_number_ = -1;
  StringMap<TopicStats> topics_;
  StringMap<GroupTopicStats> groups_;
  StringMap<Watched> watched_;
  BucketWalk kept_topics_, kept_groups_, sampled_topics_, sampled_groups_;
  enum class Sampling : std::uint8_t { kNone, kTopics, kGroups };
  Sampling sampling_ = Sampling::kNone;
  bool has_capacity_ = true;  // for more items, in this round of sample()
  LastFound<TopicStats> last_topic_;
  std::string key_;
};

}  // namespace gantry::broker
