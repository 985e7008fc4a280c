// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/offset/recreated_topics.h"

#include "broker/messaging/queue/queue_bounds.h"

namespace gantry::broker {

RecreatedTopics::RecreatedTopics(MessagingContext& context, const ClientManager& clients)
    : context_(context), clients_(clients) {
  context_.storage.add_listener(this);
}

RecreatedTopics::~RecreatedTopics() { context_.storage.remove_listener(this); }

void RecreatedTopics::on_topics_changed(std::span<const std::string> names) {
  for (const std::string& topic : names) {
    if (context_.storage.state().topics().find(topic) != nullptr) continue;
    for (std::string& group : clients_.groups_subscribing(topic)) {
      const auto [entry, is_new] =
          groups_.insert_or_assign({topic, std::move(group)}, std::set<std::int32_t>());
      if (is_new) oldest_first_.push_back(entry->first);
    }
  }
  for (; oldest_first_.size() > kGroupsMax; oldest_first_.pop_front())
    groups_.erase(oldest_first_.front());
}

void RecreatedTopics::note_restarted(const GroupQueue& queue) {
  const auto found = groups_.find({std::string(queue.topic), std::string(queue.group)});
  const auto* const topic = context_.storage.proposals().find_topic(queue.topic);
  if (found == groups_.end() || topic == nullptr) return;
  if (queue.queue_id >= 0 && queue.queue_id < topic->read_queue_nums)
    found->second.insert(queue.queue_id);
}

bool RecreatedTopics::check(const GroupQueue& queue, QueueOffset offset) {
  const auto found = groups_.find({std::string(queue.topic), std::string(queue.group)});
  if (found == groups_.end() || !context_.storage.leading()) return false;
  const QueueBounds bounds =
      queue_bounds(context_, queue.topic, queue.queue_id).value_or(QueueBounds());
  if (offset > bounds.max) return true;
  if (offset <= bounds.min) {
    note_restarted(queue);
    return false;
  }
  return !found->second.contains(queue.queue_id) &&
         !context_.storage.offsets().query(queue.group, queue.topic, queue.queue_id);
}

}  // namespace gantry::broker
