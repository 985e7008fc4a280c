// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/schedule/delay_delivery.h"

#include <algorithm>

#include "state/system_topics.h"

namespace gantry::broker {

// The log can contain messages of a level beyond this member's messageDelayLevel list, if the list
// was shortened or is longer on another member. They get the delay of the last listed level.
DelayDelivery::DelayDelivery(MessagingContext& context, MessageAppender& appender,
                             TimerDelivery& timers, Scheduler& scheduler)
    : context_(context), appender_(appender), timers_(timers), scheduler_(scheduler) {
  add_levels_up_to(context.storage.delay_levels().max_level());
  for (const std::int32_t id : context.storage.queues().queue_ids(state::kScheduleTopic))
    add_levels_up_to(id + 1);
  context.storage.add_observer(*this);
}

void DelayDelivery::add_levels_up_to(std::int32_t level) {
  constexpr std::int32_t kLevelMax = 4095;  // A DelayStep stores the level in twelve bits.
  for (auto next = static_cast<std::int32_t>(levels_.size()) + 1;
       next <= std::min(level, kLevelMax); ++next) {
    levels_.push_back(std::make_unique<DelayLevel>(context_, appender_, timers_, scheduler_, next));
  }
}

bool DelayDelivery::find_needed(HoldSearch& search, WorkBudget& /*budget*/) const {
  for (const auto& level : levels_) {
    if (const auto needed = level->needed_before(search.limit)) search.add(*needed);
  }
  return true;
}

void DelayDelivery::relocate_from(std::size_t index, LogPosition limit,
                                  std::move_only_function<void()> done) {
  while (index < levels_.size() && !levels_[index]->needed_before(limit)) ++index;
  if (index == levels_.size()) return done();
  levels_[index]->relocate(limit, [this, index, limit, done = std::move(done)]() mutable {
    relocate_from(index + 1, limit, std::move(done));
  });
}

DelayDelivery::~DelayDelivery() { context_.storage.remove_observer(*this); }

std::vector<DelayDelivery::LevelStatus> DelayDelivery::status() const {
  std::vector<LevelStatus> result;
  for (const auto& level : levels_) {
    const index::ConsumeQueue* const queue = level->queue();
    if (queue == nullptr || queue->max().v == 0) continue;
    result.push_back({level->level(), level->next(), queue->max()});
  }
  return result;
}

void DelayDelivery::on_message(const protocol::RecordView& record, std::int64_t deliver_ms) {
  if (record.topic != state::kScheduleTopic) return;
  add_levels_up_to(record.queue_id + 1);
  const auto index = static_cast<std::size_t>(record.queue_id);
  if (record.queue_id >= 0 && index < levels_.size())
    levels_[index]->on_message(record, deliver_ms);
}

}  // namespace gantry::broker
