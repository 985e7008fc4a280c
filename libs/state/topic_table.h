// SPDX-License-Identifier: Apache-2.0
// The topics of a broker set, as committed. Changed only by StateMachine; readers use it on the log
// shard. find() is on the hot path of every send and pull: one hash lookup, no allocation.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>

#include "base/result.h"
#include "base/string_hash.h"
#include "base/types.h"
#include "protocol/data_version.h"
#include "protocol/topic_config.h"
#include "state/name_order.h"

namespace gantry::state {

// A topic's messages before `position`, and before these offsets, have expired or were purged.
struct TopicStart {
  LogPosition position;
  std::map<std::int32_t, QueueOffset> offsets;  // by queue id

  QueueOffset offset(std::int32_t queue_id) const {
    const auto found = offsets.find(queue_id);
    return found == offsets.end() ? QueueOffset(0) : found->second;
  }
};

class TopicTable {
 public:
  // nullptr when there is no such topic. Valid until the next change of the table.
  const protocol::TopicConfig* find(std::string_view name) const;
  // Returns the topic's first log position. Records with its name that end at or before it belong
  // to a deleted predecessor, and are in no queue. Returns nullopt if there is no such topic, or if
  // it predates kTopicBeginsLevel and its position has not been set yet.
  std::optional<LogPosition> begin(std::string_view name) const;
  bool knows_all_begins() const { return begins_.size() == topics_.size(); }
  // By queue id, each queue's end offset when the log last had none of its messages.
  using QueueEnds = std::map<std::int32_t, QueueOffset>;
  const QueueEnds& queue_ends(std::string_view name) const;
  const StringMap<QueueEnds>& all_queue_ends() const { return queue_ends_; }
  const TopicStart* start(std::string_view name) const;  // null if no message has expired
  // The topic has no retained message before the returned position.
  LogPosition retained_from(std::string_view name) const;

  bool has_static_topics() const { return static_topics_ > 0; }
  std::size_t size() const { return topics_.size(); }
  std::size_t bytes() const { return bytes_; }  // see footprint.h
  const protocol::DataVersion& data_version() const { return version_; }

  using Order = NameOrder<protocol::TopicConfig, &protocol::TopicConfig::topic_name>;
  const Order& all() const { return order_; }

 private:
  friend class StateMachine;
  // Returns true if the table changed. Putting an equal config is not a change. A new topic begins
  // at `made_at`, where 0 means unknown.
  bool put(protocol::TopicConfig config, LogPosition made_at = LogPosition(0));
  // Does nothing if there is no such topic, or if its begin is already known.
  void set_begin(std::string_view name, LogPosition begin);
  // Does nothing if there is no such topic.
  void set_queue_end(std::string_view name, std::int32_t queue_id, QueueOffset end);
  void advance_start(std::string_view name, const TopicStart& to);
  static Result<void> check_queue_end(std::int32_t queue_id, QueueOffset end);
  // Call when the log restarts at `end`, so that later positions will hold different records.
  void restart_at(LogPosition end);
  bool erase(std::string_view name);
  void clear();
  protocol::DataVersion& mutable_version() { return version_; }

  StringMap<protocol::TopicConfig> topics_;
  StringMap<LogPosition> begins_;
  StringMap<QueueEnds> queue_ends_;
  StringMap<TopicStart> starts_;
  std::size_t bytes_ = 0;
  std::size_t static_topics_ = 0;
  protocol::DataVersion version_;
  Order order_;
  mutable LastFound<const protocol::TopicConfig> last_found_;
};

}  // namespace gantry::state
