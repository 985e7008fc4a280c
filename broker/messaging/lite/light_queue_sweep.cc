// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/lite/light_queue_sweep.h"

#include <utility>

#include "replog/log_repair.h"

namespace gantry::broker {
namespace {

constexpr std::chrono::seconds kLightSweepPeriod{1};
// The sweep pauses after kSweepBudget units of work, or a few milliseconds. Visiting a queue costs
// one unit, and reading a message costs kSweepReadCost.
constexpr int kSweepBudget = 20'000, kSweepReadCost = 100;

}  // namespace

LightQueueSweep::LightQueueSweep(MessagingContext& context)
    : context_(context),
      reader_(context),
      timer_(context.loop.every(kLightSweepPeriod, [this] { step(); })) {}

void LightQueueSweep::step() {
  const state::StateMachine& state = context_.storage.state();
  if (!context_.storage.leading() || !state.tier().is_enabled()) return;
  for (int budget = kSweepBudget; budget > 0 && !is_fetching_; budget -= kSweepReadCost) {
    if (!reading_ && !begin_next(budget)) return;
    if (!read_on(*reading_)) reading_.reset();
  }
}

// Selects the next queue to read. Returns false if all queues have been visited or `budget` is
// spent.
bool LightQueueSweep::begin_next(int& budget) {
  const state::StateMachine& state = context_.storage.state();
  if (const auto* const queues = state.lites().of(state::LiteTable::kLightQueues)) {
    for (auto next = queues->upper_bound(queue_); next != queues->end(); ++next) {
      if (--budget < 0) return false;
      const auto& [name, queue] = *next;
      queue_ = name;
      if (queue.sources().is_known()) continue;
      auto known = retained_before_.extract(std::hash<std::string>()(name));
      if (known && state.topics().find(*known.mapped().topic) != nullptr &&
          state.topics().retained_from(*known.mapped().topic) <= known.mapped().position &&
          state.retained_from() <= known.mapped().position) {
        retained_.insert(std::move(known));
        continue;
      }
      reading_ = Reading{queue.end() - 1, queue.end(), queue.last()};
      return true;
    }
  }
  queue_.clear();
  retained_before_ = std::exchange(retained_, {});
  if (retained_before_.empty()) topics_.clear();
  return false;
}

// Reads one message of the current queue, looking for an unexpired one. Deletes the queue if it has
// none. Returns true if the search needs another call.
bool LightQueueSweep::read_on(Reading& reading) {
  const PullResult read = reader_.read(queue_, reading.offset, 1, 1);
  if (read.missing) {
    is_fetching_ = true;
    fetch_missing(context_, *read.missing, lifetime_.guard([this](const Result<void>& fetched) {
      is_fetching_ = false;
      fetched ? step() : reading_.reset();
    }));
    return true;
  }
  if (const auto record = protocol::decode_record(read.records)) {
    retained_[std::hash<std::string>()(queue_)] = {&*topics_.emplace(record->topic).first,
                                                   record->position};
    return false;
  }
  if (read.max != reading.end) return false;
  reading.offset = std::exchange(reading.is_at_newest, false) ? read.min : read.next_begin;
  if (reading.offset < reading.end) return true;
  // The queue looks empty, but the reads might have skipped corrupt records. Keep the queue while
  // the log is damaged, because a repair could bring those records back.
  if (context_.storage.log_repair().is_damaged(context_.storage.log().begin(), reading.last + 1))
    return false;
  context_.storage.proposals().delete_lites(state::LiteTable::kLightQueues, {&queue_, 1},
                                            reading.last + 1, {});
  return false;
}

}  // namespace gantry::broker
