// SPDX-License-Identifier: Apache-2.0
// What each consumer group subscribes to, as committed, so that a member that has not heard of a
// group's clients yet can filter their pulls. It says nothing about who is online. Changed only by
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
  // For those of `topics` that the group consumes from the latest message on: the end of the log
  // at its first heartbeat.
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

  // nullptr: nothing is known of the group. Never without topics. Valid until the next change.
  const GroupSubscriptions* find(std::string_view group) const;
  const Groups& all() const { return groups_; }
  std::size_t bytes() const { return bytes_; }  // see footprint.h

 private:
  friend class StateMachine;
  // Replaces all that is known of the group; without topics, forgets it.
  void put(std::string_view group, GroupSubscriptions subscriptions);
  void remove(std::string_view group);
  void forget_starts(std::span<const std::string> topics);
  void clear() { *this = SubscriptionTable(); }

  Groups groups_;
  std::size_t bytes_ = 0;
};

}  // namespace gantry::state
