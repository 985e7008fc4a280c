// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/pop/pop_queues.h"

#include <algorithm>

namespace gantry::broker {

PopQueues::View PopQueues::view(const state::QueueKey& of) const {
  const auto& [group, topic, queue_id] = of;
  const state::StateMachine& state = context_.storage.state();
  const auto committed = state.offsets().committed(group, topic, queue_id);
  const Taking* const taking = queues_.find(group, topic, queue_id);
  View view;
  view.from = committed;
  view.window = state.pops().find(group, topic, queue_id);
  // Ignore the leases (`window`) if a pull consumer or a tool has changed the group's offset.
  if (view.window != nullptr && view.window->begin() != committed) view.window = nullptr;
  if (view.window != nullptr) view.from = view.window->next();
  if (taking != nullptr) {
    view.from = taking->next;
    view.taken_again = &taking->again;
  }
  view.unsettled = context_.storage.offsets().query(group, topic, queue_id) != committed ||
                   (taking != nullptr && taking->void_);
  return view;
}

PopQueues::Idle::Idle(const PopQueues& queues, std::string_view group, std::string_view topic)
    : store_(&queues.context_.storage.queues()), topic_(topic) {
  storage::StoreView& storage = queues.context_.storage;
  if (storage.offsets().may_be_ahead(group, topic)) return;
  if (queues.queues_.queues(group, topic) != nullptr) return;
  committed_ = storage.state().offsets().queues(group, topic);
  windows_ = storage.state().pops().tree().queues(group, topic);
}

bool PopQueues::Idle::contains(std::int32_t queue_id) const {
  if (committed_ == nullptr || (windows_ != nullptr && windows_->contains(queue_id))) return false;
  const auto committed = committed_->find(queue_id);
  const index::ConsumeQueue* const queue = store_->find(topic_, queue_id);
  return committed != committed_->end() && queue != nullptr && queue->min() < queue->max() &&
         queue->max() == committed->second.offset;
}

void PopQueues::begin_take(const state::QueueKey& of, const state::PopTake& take) {
  Taking& taking = queues_.at(of.group, of.topic, of.queue_id);
  ++taking.takes;
  taking.next = take.to;
  taking.again.insert(take.again.begin(), take.again.end());
}

bool PopQueues::end_take(const state::QueueKey& of, const state::PopTake& take,
                         std::uint64_t term) {
  const auto& [group, topic, queue_id] = of;
  const state::PopWindow* const window =
      context_.storage.state().pops().find(group, topic, queue_id);
  const auto taken = [&](QueueOffset offset) {
    const state::PopLease* const lease = window == nullptr ? nullptr : window->find(offset);
    return lease != nullptr && lease->popped_ms == take.popped_ms;
  };
  const bool fresh = std::ranges::all_of(take.fresh, taken);
  const bool again = std::ranges::all_of(take.again, taken);
  Taking* const taking = term == term_ ? queues_.find(group, topic, queue_id) : nullptr;
  if (taking != nullptr) {
    for (const QueueOffset offset : take.again) taking->again.erase(offset);
    taking->void_ = taking->void_ || !fresh;
    if (--taking->takes == 0) queues_.erase(group, topic, queue_id);
  }
  return fresh && again;
}

}  // namespace gantry::broker
