// SPDX-License-Identifier: Apache-2.0
// Pull consumers keep their offsets in memory. When a topic is deleted and created again under
// them, those offsets would skip the new topic's first messages. Every member remembers which
// groups were online at the deletion, and the leader sends them to the start. Log shard only.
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
  // A consumer has asked where to begin, so it has no offset of its own.
  void note_restarted(const GroupQueue& queue);

 private:
  using Key = std::pair<std::string, std::string>;   // topic and group
  static constexpr std::size_t kGroupsMax = 10'000;  // the oldest are forgotten

  void on_topics_changed(std::span<const std::string> names) override;
  bool check(const GroupQueue& queue, QueueOffset offset);

  MessagingContext& context_;
  const ClientManager& clients_;
  std::map<Key, std::set<std::int32_t>> groups_;  // with the queues in which they have restarted
  std::deque<Key> oldest_first_;
};

}  // namespace gantry::broker
