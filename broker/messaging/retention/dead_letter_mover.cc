// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/retention/dead_letter_mover.h"

#include <algorithm>
#include <utility>

#include "base/rare_branch.h"
#include "broker/messaging/lag/unread_survey.h"
#include "logging/log.h"
#include "protocol/properties.h"
#include "storage/transaction_records.h"

namespace gantry::broker {
namespace {

constexpr Logger kLog("retention");
constexpr std::size_t kLettersPerMove = 256;

}  // namespace

void DeadLetterMover::hold(const UnreadMessages& unread) {
  queues_.clear();
  for (const auto& [topic, offsets] : unread.offsets) {
    if (!waits_for_a_person(topic)) continue;
    for (const auto& [id, from] : offsets) queues_.push_back({topic, id, from});
  }
}

QueueBounds DeadLetterMover::held(const Queue& queue) const {
  auto bounds = queue_bounds(context_, queue.topic, queue.id);
  if (!bounds || bounds->local == nullptr ||
      context_.storage.proposals().find_topic(queue.topic) == nullptr)
    return {};
  bounds->min = std::clamp(queue.from, bounds->min, bounds->max);
  return *bounds;
}

bool DeadLetterMover::needs_log_before(const Queue& queue, LogPosition limit) const {
  const QueueBounds letters = held(queue);
  return letters.min < letters.max && position_from(context_, *letters.local, letters.min) < limit;
}

bool DeadLetterMover::find_needed(HoldSearch& search, WorkBudget& budget) const {
  constexpr WorkBudget::Cost kQueueCost{3000};
  auto at = std::ranges::lower_bound(queues_, search.next.first, {}, &Queue::topic);
  for (; at != queues_.end(); ++at) {
    if (budget.is_spent() && at->topic != search.next.first) {
      search.next.first = at->topic;
      return false;
    }
    budget.spend(kQueueCost);
    if (!needs_log_before(*at, search.limit)) continue;
    const QueueBounds letters = held(*at);
    search.add(position_from(context_, *letters.local, letters.min));
  }
  return true;
}

void DeadLetterMover::relocate(LogPosition limit, std::move_only_function<void()> done) {
  limit_ = limit;
  next_ = 0;
  done_ = std::move(done);
  move_next();
}

void DeadLetterMover::move_next() {
  while (next_ < queues_.size() && !needs_log_before(queues_[next_], limit_)) ++next_;
  if (next_ == queues_.size() || !context_.storage.accepting())
    return std::exchange(done_, nullptr)();
  const auto go_on = [this](std::size_t bytes) {
    pause_ = context_.loop.after(pause_after(bytes), [this] { move_next(); });
  };
  look_up(context_.storage.log(), lifetime_.guard([this, go_on](LogLookup& lookup) {
    const Queue& queue = queues_[next_];
    const auto moved = copy_some(lookup, queue);
    if (!lookup.complete()) return;
    if (!moved) {
      ++next_;
      return go_on(0);
    }
    note_rare<"dead letters are moved">();
    // The new start follows the copies in the log, so it never commits without them. Its position
    // only has to lie within the topic's life.
    const LogPosition begin =
        context_.storage.state().topics().begin(queue.topic).value_or(LogPosition());
    context_.storage.proposals().set_topic_starts(
        {{queue.topic, {begin, {{queue.id, moved->end}}}}},
        lifetime_.guard([this, go_on, moved](const Result<void>& done) {
          // Never copy these letters twice, even if the start has not moved.
          if (done) queues_[next_].from = moved->end;
          if (!done) ++next_;
          go_on(moved->bytes);
        }));
  }));
}

std::optional<DeadLetterMover::Moved> DeadLetterMover::copy_some(LogLookup& lookup,
                                                                 const Queue& queue) {
  const QueueBounds letters = held(queue);
  if (letters.local == nullptr) return std::nullopt;
  std::vector<std::pair<QueueOffset, std::string>> read;
  std::size_t bytes = 0;
  for (QueueOffset offset = letters.min;
       offset < letters.max && read.size() < kLettersPerMove && bytes < kLookupBytesMax; ++offset) {
    const auto entry = letters.local->at(offset);
    if (entry && entry->blank()) continue;
    if (!entry || entry->position >= limit_) break;
    auto record = lookup.record(entry->position);
    // An unreadable letter keeps its file, because a repair may bring it back.
    if (!record && lookup.complete()) break;
    bytes += static_cast<std::size_t>(entry->size);
    read.emplace_back(offset, std::move(record).value_or(""));
  }
  if (!lookup.complete()) return std::nullopt;
  std::optional<Moved> moved;
  for (const auto& [offset, record] : read) {
    if (!copy(queue, record)) break;
    moved = {offset + 1, bytes};
  }
  return moved;
}

bool DeadLetterMover::copy(const Queue& queue, std::string_view stored) {
  const auto record = protocol::decode_record(stored);
  if (!record) return false;
  // A discarded transaction that has got its outcome since needs no copy.
  if (const auto half = storage::first_half_in(record->properties);
      half && queue.topic == state::kTransCheckMaxTimeTopic &&
      state::is_final(context_.storage.state().outcomes().of(half->queue_offset)))
    return true;
  OutgoingMessage again = written_again(*record);
  std::string properties(again.properties);
  if (!protocol::find_property(properties, protocol::property::kFirstStored)) {
    protocol::append_property(properties, protocol::property::kFirstStored,
                              std::to_string(record->store_timestamp_ms));
  }
  if (properties_fit(properties)) again.properties = properties;
  again.topic = queue.topic;
  again.queue_id = queue.id;
  again.kind = replog::AppendKind::kRelocated;
  const auto appended = appender_.append(again);
  if (!appended) {
    kLog.warn("moving the dead letters of {} failed: {}", queue.topic, appended.error().message);
  }
  return appended.has_value();
}

}  // namespace gantry::broker
