// SPDX-License-Identifier: Apache-2.0
// Each consumer group's subscriptions, as committed, so that a member can filter pulls before it
// has had a heartbeat from the group. It does not say which clients are online. Changed only by
// StateMachine; readers use it on the log shard.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/types.h"
#include "protocol/consumer_enums.h"
#include "protocol/subscription_data.h"

namespace gantry::state {

struct GroupSubscriptions {
  using Topics = std::map<std::string, protocol::SubscriptionData, std::less<>>;

  protocol::ConsumeType consume_type = protocol::ConsumeType::kPassively;
  protocol::MessageModel message_model = protocol::MessageModel::kClustering;
  Topics topics;
  // For each of `topics` that the group consumes from the latest message on: the end of the log at
  // the group's first heartbeat.
  std::map<std::string, LogPosition, std::less<>> starts{};

  std::optional<LogPosition> start_of(std::string_view topic) const {
    const auto it = starts.find(topic);
    return it == starts.end() ? std::nullopt : std::optional(it->second);
  }
  const protocol::SubscriptionData* find(std::string_view topic) const {
    const auto it = topics.find(topic);
    return it == topics.end() ? nullptr : &it->second;
  }
  bool operator==(const GroupSubscriptions&) const = default;
};

class SubscriptionTable {
 public:
  using Groups = std::map<std::string, GroupSubscriptions, std::less<>>;

  // Returns nullptr for an unknown group. A result always has topics. Valid until the next change.
  const GroupSubscriptions* find(std::string_view group) const;
  const Groups& all() const { return groups_; }
  std::size_t bytes() const { return bytes_; }  // see footprint.h

 private:
  friend class StateMachine;
  // Replaces the group's subscriptions. If `subscriptions` has no topics, deletes them.
  void put(std::string_view group, GroupSubscriptions subscriptions);
  void remove(std::string_view group);
  void forget_starts(std::span<const std::string> topics);
  void clear() { *this = SubscriptionTable(); }

  Groups groups_;
  std::size_t bytes_ = 0;
};

}  // namespace gantry::state
