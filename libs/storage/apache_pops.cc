// SPDX-License-Identifier: Apache-2.0
// RocketMQ writes a checkpoint for each pop, and another message for each acknowledgement. Both are
// first stored as timers, and then wait in the revive topic until RocketMQ has matched them.
#include "storage/apache_pops.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "logging/log.h"
#include "protocol/pop_checkpoint.h"
#include "protocol/properties.h"
#include "storage/record_facts.h"
#include "storage/topic_records.h"

namespace gantry::storage {
namespace {

constexpr Logger kLog("storage");
constexpr std::string_view kTopicPrefix = "rmq_sys_REVIVE_LOG_";
constexpr std::string_view kGroup = "CID_RMQ_SYS_REVIVE_GROUP";
constexpr std::int32_t kTimerQueue = 0;
constexpr std::int32_t kMessagesMax = 127;  // RocketMQ keeps the count in a byte

class OpenPops {
 public:
  void read(const protocol::RecordView& record) {
    const std::string_view tag =
        protocol::find_property(record.properties, protocol::property::kTags).value_or("");
    if (tag == "ck") {
      const auto checkpoint = protocol::PopCheckpoint::from_json(record.body);
      if (!checkpoint) return leave_out(record, checkpoint.error().message);
      if (!is_possible(*checkpoint)) {
        return leave_out(record, fmt::format("{} messages from offset {}", checkpoint->count,
                                             checkpoint->of.start_offset));
      }
      add(*checkpoint);
    } else if (tag == "ack" || tag == "bAck") {
      const auto ack = protocol::PopAck::from_json(record.body);
      if (!ack) return leave_out(record, ack.error().message);
      const Key key{ack->of.consumer_group, ack->of.topic, ack->of.queue_id, ack->of.popped_ms};
      if (tag == "ack") finished_[key].insert(ack->offset);
      finished_[key].insert(ack->offsets.begin(), ack->offsets.end());
    }
  }

  std::vector<state::PopHeld> take(const state::ImportedState& config) {
    std::map<state::QueueKey, state::PopHeld> held;
    for (const auto& [key, taken] : taken_) {
      const auto& [group, topic, queue_id, popped_ms] = key;
      const auto finished = finished_.find(key);
      for (const auto& [offset, visible_ms] : taken) {
        if (finished != finished_.end() && finished->second.contains(offset)) continue;
        state::QueueKey of{group, topic, queue_id};
        state::PopHeld& queue = held[of];
        queue.of = std::move(of);
        queue.leases.insert_or_assign(QueueOffset(offset), state::PopLease{popped_ms, visible_ms});
      }
    }
    std::vector<state::PopHeld> out;
    for (const state::OffsetEntry& entry : config.offsets) {
      const auto found = held.find({entry.group, entry.topic, entry.queue_id});
      if (found == held.end()) continue;
      found->second.next = std::max(entry.offset, found->second.leases.rbegin()->first + 1);
      out.push_back(std::move(found->second));
    }
    return out;
  }

 private:
  using Key = std::tuple<std::string, std::string, std::int32_t, std::int64_t>;

  static bool is_possible(const protocol::PopCheckpoint& checkpoint) {
    return checkpoint.of.start_offset >= 0 && checkpoint.count >= 0 &&
           checkpoint.count <= kMessagesMax &&
           std::ranges::all_of(checkpoint.distances, [](std::int32_t d) { return d >= 0; });
  }

  static void leave_out(const protocol::RecordView& record, std::string_view why) {
    static RateLimit limit(10000);
    kLog.warn(limit,
              "messages that consumers had popped may be missing or redelivered: the record at {} "
              "cannot be used: {}",
              record.position.v, why);
  }

  void add(const protocol::PopCheckpoint& checkpoint) {
    const auto& of = checkpoint.of;
    auto& taken = taken_[{of.consumer_group, of.topic, of.queue_id, of.popped_ms}];
    for (std::int32_t i = 0; i < checkpoint.count; ++i) {
      const auto index = static_cast<std::size_t>(i);
      const std::int64_t distance =
          index < checkpoint.distances.size() ? checkpoint.distances[index] : i;
      const bool finished = i < 32 && ((checkpoint.bits >> i) & 1) != 0;
      if (!finished) {
        taken[of.start_offset + distance] = of.popped_ms + checkpoint.invisible_ms;
      }
    }
  }

  std::map<Key, std::map<std::int64_t, std::int64_t>> taken_;  // when each offset becomes visible
  std::map<Key, std::set<std::int64_t>> finished_;
};

}  // namespace

std::vector<state::PopHeld> pops_open_at_apache(Parts& parts, const state::ImportedState& config) {
  const std::string topic = std::string(kTopicPrefix) + parts.config.broker_cluster_name;
  OpenPops open;
  for_each_record(parts, state::kTimerTopic, kTimerQueue, {},
                  [&](const protocol::RecordView& record) {
                    const RecordFacts facts = RecordFacts::of(record.properties);
                    const bool waits = facts.timer_out_ms > config.timers_delivered.out_ms;
                    const auto target =
                        protocol::find_property(record.properties, protocol::property::kRealTopic);
                    if (waits && target == topic) open.read(record);
                  });
  const auto compared = std::ranges::find(config.topics, topic, &protocol::TopicConfig::topic_name);
  const std::int32_t queues = compared == config.topics.end() ? 0 : compared->read_queue_nums;
  for (std::int32_t id = 0; id < queues; ++id) {
    const auto from = std::ranges::find_if(config.offsets, [&](const state::OffsetEntry& entry) {
      return entry.group == kGroup && entry.topic == topic && entry.queue_id == id;
    });
    for_each_record(parts, topic, id,
                    from == config.offsets.end() ? std::nullopt : std::optional(from->offset),
                    [&](const protocol::RecordView& record) { open.read(record); });
  }
  std::vector<state::PopHeld> held = open.take(config);
  if (!held.empty()) {
    std::size_t messages = 0;
    for (const state::PopHeld& queue : held) messages += queue.leases.size();
    kLog.info("taking over {} popped, unacknowledged messages", messages);
  }
  return held;
}

}  // namespace gantry::storage
