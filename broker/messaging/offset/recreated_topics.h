// SPDX-License-Identifier: Apache-2.0
// Pull consumers keep their offsets in memory. If a topic is deleted and recreated while they run,
// those offsets would skip the new topic's first messages. Every member remembers which groups were
// online at the deletion, and the leader redirects their pulls to the start of the queue. Log shard
// only.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>

#include "broker/messaging/client/client_manager.h"
#include "broker/messaging/context.h"

namespace gantry::broker {

struct GroupQueue {
  std::string_view group;
  std::string_view topic;
  std::int32_t queue_id = 0;
};

class RecreatedTopics final : private state::StateMachine::Listener {
 public:
  RecreatedTopics(MessagingContext& context, const ClientManager& clients);
  ~RecreatedTopics() override;

  // Whether an offset that a consumer pulls at, or commits, belongs to the deleted topic.
  bool is_stale(const GroupQueue& queue, QueueOffset offset) {
    return !groups_.empty() && check(queue, offset);
  }
  // Records that a consumer starts afresh in the queue, so it holds no offset of the deleted topic.
  void note_restarted(const GroupQueue& queue);

 private:
  using Key = std::pair<std::string, std::string>;  // topic and group
  // Beyond this, the oldest entries of groups_ are dropped.
  static constexpr std::size_t kGroupsMax = 10'000;

  void on_topics_changed(std::span<const std::string> names) override;
  bool check(const GroupQueue& queue, QueueOffset offset);

  MessagingContext& context_;
  const ClientManager& clients_;
  // Maps a deleted topic and a group that subscribed to it to the ids of the queues in which the
  // group has since started afresh.
  std::map<Key, std::set<std::int32_t>> groups_;
  std::deque<Key> oldest_first_;
};

}  // namespace gantry::broker
