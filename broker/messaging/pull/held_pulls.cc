// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/pull/held_pulls.h"

#include <algorithm>

namespace gantry::broker {

void HeldPulls::hold(HeldPull pull) {
  Topic& topic = topics_[pull.request.topic];
  const auto index = static_cast<std::size_t>(pull.request.queue_id);
  count_added(pull.memory());
  if (topic.queues.size() <= index) topic.queues.resize(index + 1);
  topic.queues[index].pulls.push_back(std::move(pull));
}

// Moves the elements for which pred holds to `out`; order is kept.
template <class Pred>
void HeldPulls::take_from(Queue& queue, Pred&& pred, std::vector<HeldPull>& out) {
  auto kept = queue.pulls.begin();
  for (HeldPull& pull : queue.pulls) {
    const bool is_orphan = has_ended(pull.request.session);
    if (is_orphan || pred(pull)) {
      count_removed(pull.memory());
      if (!is_orphan) out.push_back(std::move(pull));
    } else {
      if (&pull != &*kept) *kept = std::move(pull);
      ++kept;
    }
  }
  queue.pulls.erase(kept, queue.pulls.end());
}

template <class Pred>
void HeldPulls::take_if(Pred&& pred, std::vector<HeldPull>& out) {
  for (auto it = topics_.begin(); it != topics_.end();) {
    bool any = false;
    for (Queue& queue : it->second.queues) {
      take_from(queue, pred, out);
      any = any || !queue.pulls.empty();
    }
    it = any ? std::next(it) : topics_.erase(it);
  }
  forget_ended_sessions();
}

void HeldPulls::take_matching(std::string_view topic, std::int32_t queue_id, QueueOffset offset,
                              std::int64_t tags_code, std::string_view properties,
                              std::vector<HeldPull>& out) {
  if (size() == 0) return;
  const auto it = topics_.find(topic);
  if (it == topics_.end()) return;
  const auto index = static_cast<std::size_t>(queue_id);
  if (index >= it->second.queues.size() || it->second.queues[index].pulls.empty()) return;
  take_from(
      it->second.queues[index],
      [&](const HeldPull& pull) {
        budget().spend_on_look();
        return budget().is_spent() ||
               (offset >= pull.request.offset && pull.filter.matches(tags_code) &&
                pull.filter.matches_properties(properties, budget()));
      },
      out);
}

void HeldPulls::take_expired(std::int64_t now_ms, std::vector<HeldPull>& out) {
  take_if([&](const HeldPull& pull) { return pull.deadline_ms <= now_ms; }, out);
}

void HeldPulls::take_advanced(
    const std::function<bool(std::string_view, std::int32_t, QueueOffset)>& advanced,
    std::vector<HeldPull>& out) {
  take_if(
      [&](const HeldPull& pull) {
        return advanced(pull.request.topic, pull.request.queue_id, pull.request.offset);
      },
      out);
}

void HeldPulls::take_all(std::vector<HeldPull>& out) {
  take_if([](const HeldPull&) { return true; }, out);
}

void HeldPulls::take_movable(std::vector<HeldPull>& out) {
  take_if([](const HeldPull& pull) { return pull.request.can_go_away; }, out);
}

}  // namespace gantry::broker
