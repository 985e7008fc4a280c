// SPDX-License-Identifier: Apache-2.0
#include "state/pop_table.h"

#include <algorithm>
#include <cassert>

#include "protocol/lite.h"

namespace gantry::state {

const PopLease* PopWindow::find(QueueOffset offset) const {
  const auto it = leases_.find(offset);
  return it == leases_.end() ? nullptr : &it->second;
}

void PopWindow::put(QueueOffset offset, const PopLease& lease) {
  const auto [it, added] = leases_.try_emplace(offset, lease);
  if (!added) by_time_.erase({it->second.visible_ms, offset});
  it->second = lease;
  by_time_.emplace(lease.visible_ms, offset);
}

void PopWindow::erase(Leases::iterator at) {
  by_time_.erase({at->second.visible_ms, at->first});
  leases_.erase(at);
}

void PopWindow::take(const PopTake& take, bool with_fresh) {
  const bool repeated = !take.attempt.empty() && take.attempt == attempt_;
  for (const QueueOffset offset : take.again) {
    const PopLease* const lease = find(offset);
    if (lease == nullptr || (lease->visible_ms > take.now_ms && !repeated)) continue;
    const int more = lease->suspended || repeated ? 0 : 1;
    put(offset, {take.popped_ms, take.visible_ms, lease->returns + more, false});
  }
  if (with_fresh) {
    for (const QueueOffset offset : take.fresh) put(offset, {take.popped_ms, take.visible_ms});
    next_ = take.to;
    // The queue has become shorter. No snapshot with such leases could be read.
    while (!leases_.empty() && leases_.rbegin()->first >= next_) erase(std::prev(leases_.end()));
  }
  attempt_ = take.attempt;
}

void PopWindow::finish(const PopFinish& finish) {
  for (const PopFinish::Delivery& delivery : finish.deliveries) {
    const auto it = leases_.find(delivery.offset);
    if (it != leases_.end() && it->second.popped_ms == delivery.popped_ms) erase(it);
  }
}

void PopWindow::hide(const PopHide& hide) {
  const PopLease* const lease = find(hide.delivery.offset);
  if (lease == nullptr || lease->popped_ms != hide.delivery.popped_ms) return;
  put(hide.delivery.offset, {hide.popped_ms, hide.visible_ms, lease->returns, hide.suspend});
}

std::optional<QueueOffset> PopTable::apply(const PopStep& step,
                                           std::optional<QueueOffset> committed) {
  const auto& [group, topic, queue_id] = step.of;
  const auto* const take = std::get_if<PopTake>(&step.what);
  PopWindow* window = tree_.find(group, topic, queue_id);
  if (window != nullptr && committed != window->begin()) {
    drop(group, topic, queue_id);
    window = nullptr;
  }
  if (window == nullptr) {
    if (take == nullptr || take->from != committed) return std::nullopt;
    window = &tree_.at(group, topic, queue_id);
    window->next_ = committed.value_or(take->to);
  }
  assert(leases_ >= window->leases_.size());
  leases_ -= window->leases_.size();
  if (take != nullptr) {
    window->take(*take, !committed || take->from == window->next_);
  } else if (const auto* finish = std::get_if<PopFinish>(&step.what)) {
    window->finish(*finish);
  } else {
    window->hide(std::get<PopHide>(step.what));
  }
  leases_ += window->leases_.size();
  assert(window->by_time_.size() == window->leases_.size());
  const QueueOffset begin = window->begin();
  if (window->leases_.empty()) tree_.erase(group, topic, queue_id);
  return begin;
}

void PopTable::drop(std::string_view group, std::string_view topic, std::int32_t queue_id) {
  const PopWindow* const window = find(group, topic, queue_id);
  if (window == nullptr) return;
  leases_ -= window->leases_.size();
  tree_.erase(group, topic, queue_id);
}

void PopTable::drop(std::string_view group, std::string_view topic) {
  const bool dropped = topic.empty()   ? tree_.erase_group(group)
                       : group.empty() ? tree_.erase_topic(topic)
                                       : tree_.erase(group, topic);
  if (dropped) count();
}

void PopTable::drop(const TopicNames& topics) {
  if (tree_.erase_topics(topics)) count();
}

void PopTable::restore(PopHeld held) {
  drop(held.of.group, held.of.topic, held.of.queue_id);
  PopWindow& window = tree_.at(held.of.group, held.of.topic, held.of.queue_id);
  window.next_ = held.next;
  window.attempt_ = std::move(held.attempt);
  for (const auto& [offset, lease] : held.leases) window.put(offset, lease);
  leases_ += window.leases_.size();
}

std::size_t PopTable::leases_of(std::string_view group, std::string_view topic) const {
  std::size_t leases = 0;
  tree_.for_each(
      [&](const std::string& its_group, const std::string& its_topic, const Tree::Queues& queues) {
        const auto lite = protocol::split_lite_queue(its_topic);
        if (!group.empty() && its_group != group) return;
        if (!topic.empty() && (lite ? lite->topic : std::string_view(its_topic)) != topic) return;
        for (const auto& queue : queues) leases += queue.second.leases_.size();
      });
  return leases;
}

void PopTable::count() {
  leases_ = 0;
  tree_.for_each([this](const auto&, const auto&, const Tree::Queues& queues) {
    for (const auto& queue : queues) leases_ += queue.second.leases_.size();
  });
}

}  // namespace gantry::state
