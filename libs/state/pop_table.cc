// SPDX-License-Identifier: Apache-2.0
#include "state/pop_table.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <ranges>

#include "protocol/lite.h"

namespace gantry::state {

const PopLease* PopWindow::find(QueueOffset offset) const {
  if (leases_.empty() || offset < begin() || offset > leases_.back().first) return nullptr;
  // The newest leases usually have consecutive offsets.
  const auto behind =
      static_cast<std::uint64_t>(leases_.back().first.v) - static_cast<std::uint64_t>(offset.v);
  const Lease* found = behind < leases_.size() ? &leases_.back() - behind : nullptr;
  if (found == nullptr || found->first != offset) found = leases_.find(offset);
  return found == nullptr ? nullptr : &found->second;
}

void PopWindow::put(QueueOffset offset, const PopLease& lease) {
  if (const PopLease* const old = find(offset))
    by_time_.erase(std::array{std::pair(old->visible_ms, offset)});
  leases_.put({offset, lease});
  by_time_.put({lease.visible_ms, offset});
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
    // The queue has become shorter. Drop the leases beyond its end, or snapshots would not load.
    PopFinish beyond;
    for (const auto& [offset, lease] : leases_ | std::views::reverse) {
      if (offset < next_) break;
      beyond.deliveries.push_back({offset, lease.popped_ms});
    }
    finish(beyond);
  }
  attempt_ = take.attempt;
}

void PopWindow::finish(const PopFinish& finish) {
  std::vector<Leases::Key> offsets;
  std::vector<ByTime::Key> times;
  offsets.reserve(finish.deliveries.size());
  times.reserve(finish.deliveries.size());
  for (const auto& [offset, popped_ms] : finish.deliveries) {
    const PopLease* const lease = find(offset);
    if (lease == nullptr || lease->popped_ms != popped_ms) continue;
    offsets.push_back(offset);
    times.emplace_back(lease->visible_ms, offset);
  }
  const auto erase = [](auto& window, auto& keys) {
    if (!std::ranges::is_sorted(keys)) std::ranges::sort(keys);
    window.erase({keys.begin(), std::ranges::unique(keys).begin()});
  };
  erase(leases_, offsets);
  erase(by_time_, times);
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
  std::vector<PopWindow::ByTime::Key> times;
  for (const auto& [offset, lease] : held.leases) {
    window.leases_.put({offset, lease});
    times.emplace_back(lease.visible_ms, offset);
  }
  std::ranges::sort(times);
  for (const auto& time : times) window.by_time_.put(time);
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
