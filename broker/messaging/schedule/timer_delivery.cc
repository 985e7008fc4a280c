// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/schedule/timer_delivery.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <limits>
#include <memory>
#include <utility>

#include "broker/messaging/append/destination.h"
#include "broker/messaging/schedule/timer_times.h"
#include "logging/log.h"
#include "protocol/properties.h"
#include "state/system_topics.h"
#include "storage/apache_timers.h"
#include "storage/record_facts.h"
#include "storage/timer_order.h"
#include "storage/timer_repair.h"

namespace gantry::broker {
namespace {

namespace property = protocol::property;
using std::chrono::milliseconds;
using storage::TimerEntry;

constexpr Logger kLog("schedule");
constexpr int kTimersPerRun = 512;
constexpr milliseconds kRetryTimersAfter{200};
// The longest sleep between looks at the clock. It limits how late timers fire after the machine
// was suspended.
constexpr std::int64_t kWaitMaxMs = 1000;
constexpr std::int32_t kTimerQueue = 0;  // The timer topic has only this queue.
// The longest single postponement of a timer that fires too early by the wall clock. That clock
// might be wrong, so it is checked again after this time.
constexpr std::int64_t kPostponeMaxMs = 3'600'000;
constexpr std::size_t kMovesAtOnce = 64;
constexpr std::size_t kHandedOverMax = 10'000;
constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();

// Whether `properties` has room for the enqueue and dequeue timestamps that a timer gets at
// delivery. SendPlanner reserves that room, but earlier releases and Apache RocketMQ did not.
bool has_capacity_for_notes(std::string_view properties) {
  constexpr std::size_t kNotesBytes = 80;
  return properties.size() + kNotesBytes + protocol::kCrcPropertyBytes <=
         protocol::kPropertiesBytesMax;
}

}  // namespace

TimerDelivery::TimerDelivery(MessagingContext& context, storage::StoreWriter& writer,
                             MessageAppender& appender, Scheduler& scheduler)
    : LifecycleListener(context.lifecycle, Stage::kTables),
      Source(scheduler),
      context_(context),
      writer_(writer),
      appender_(appender),
      window_(writer.timers()) {
  context_.storage.add_observer(*this);
}

TimerDelivery::~TimerDelivery() { context_.storage.remove_observer(*this); }

// --- storing -------------------------------------------------------------------------------------

// All timers up to the last delivered one count as delivered, so the result is always later than
// that timer's.
std::int64_t TimerDelivery::out_ms_at(std::int64_t deliver_ms) const {
  return std::max(timer_out_ms(context_.config, deliver_ms), newest_.out_ms + 1);
}

std::int64_t TimerDelivery::exact_out_ms_in(std::int64_t wait_ms) const {
  const std::int64_t deliver_ms = context_.storage.store_time().passed_ms() + wait_ms;
  return std::max(deliver_ms - kTimerOutBeforeMs, newest_.out_ms + 1);
}

Result<Appended> TimerDelivery::append(const OutgoingMessage& timer, std::int64_t out_ms) {
  assert(out_ms > newest_.out_ms);
  auto appended = appender_.append(timer);
  if (!appended) return appended;
  uncommitted_.add(appended->end, out_ms);
  if (const auto target = storage::timer_target(timer.properties)) {
    ++counts_[std::string(target->topic)].stored;
  }
  return appended;
}

void TimerDelivery::on_message(const protocol::RecordView& record, std::int64_t tags_code) {
  if (!active() || record.topic != state::kTimerTopic) return;
  const auto timer = storage::timer_entry(
      {record.position, static_cast<std::int32_t>(record.total_size), tags_code});
  if (!timer) return;
  window_.add(*timer);
  census_.stored(record);
  if (fetching_ || held_ || (armed() && armed_for_ms_ <= timer->key.out_ms)) return;
  wake(*wait_until_due(timer->key.out_ms).next);
}

void TimerDelivery::on_committed(LogPosition position) {
  while (uncommitted_.ready(position)) uncommitted_.take();
  if (active() && std::exchange(held_, false)) wake(milliseconds(0));
}

// --- delivering ----------------------------------------------------------------------------------

Scheduler::Source::Next TimerDelivery::begin() {
  const state::TimerTable& timers = context_.storage.state().timers();
  newest_ = timers.delivered();
  moved_below_ = timers.moved_below();
  stored_from_ = QueueOffset(0);
  uncommitted_.clear();
  recalled_.clear();
  time_ms_ = newest_.out_ms;
  fetching_ = held_ = false;
  window_.begin(newest_.out_ms);
  census_.begin();
  return kAtOnce;
}

bool TimerDelivery::waits(const TimerEntry& timer) const {
  if (timer.key.position < moved_below_) return false;
  // newest_ can miss timers that Apache RocketMQ delivered before its store was imported. The
  // committed table knows them.
  const state::TimerTable& committed = context_.storage.state().timers();
  if (timer.recall) return timer.key.out_ms >= std::max(time_ms_, committed.delivered().out_ms);
  return timer.key > newest_ && committed.waits(timer.key);
}

Scheduler::Source::Next TimerDelivery::run() {
  if (context_.storage.is_importing()) return kRetryTimersAfter;
  // Importing an Apache RocketMQ store may have marked more timers as delivered.
  newest_ = std::max(newest_, context_.storage.state().timers().delivered());
  uncommitted_from_ms_ = kNever;
  uncommitted_.each([this](std::int64_t out_ms) {
    uncommitted_from_ms_ = std::min(uncommitted_from_ms_, out_ms);
    return true;
  });
  for (int i = 0; i < kTimersPerRun; ++i) {
    if (const auto wait = take_first()) return wait->next;
  }
  armed_for_ms_ = 0;
  return kAtOnce;
}

TimerDelivery::Wait TimerDelivery::wait_until_due(std::int64_t out_ms) {
  armed_for_ms_ = out_ms;
  const std::int64_t now_ms = context_.storage.store_time().passed_ms();
  return {
      milliseconds(std::clamp<std::int64_t>(out_ms + kTimerOutBeforeMs - now_ms, 0, kWaitMaxMs))};
}

TimerDelivery::Wait TimerDelivery::wait_for_part() {
  const auto from_ms = window_.next_part_ms();
  armed_for_ms_ = from_ms.value_or(kNever);
  if (!from_ms && !recalled_.empty() && uncommitted_from_ms_ == kNever) {
    // No timers are left, only recalls (requests to cancel a timer). Advancing time_ms_ marks the
    // recalls as done. If they stayed pending, they would be relocated forever.
    recalled_.clear();
    ++time_ms_;
  }
  if (!from_ms) return {kWhenWoken};
  const Wait wait = wait_until_due(*from_ms);
  if (*wait.next > milliseconds(0)) return wait;
  const auto filled = window_.fill(context_.storage.state().timers());
  if (filled) return {kAtOnce};
  kLog.error("reading the timer index failed: {}", filled.error().message);
  if (storage::rebuild_timer_index(writer_, context_.files, context_.config))
    window_.begin(newest_.out_ms);
  return {kRetryTimersAfter};
}

std::optional<TimerDelivery::Wait> TimerDelivery::take_first() {
  if (window_.first() == nullptr) return wait_for_part();
  const TimerEntry timer = *window_.first();
  if (!waits(timer)) {
    window_.pop();
    return std::nullopt;
  }
  if (const Wait wait = wait_until_due(timer.key.out_ms); *wait.next > milliseconds(0)) return wait;
  // Wait for uncommitted timer records that are due no later than this timer: one of them might
  // have to be delivered first, or might cancel this timer.
  if (uncommitted_from_ms_ <= timer.key.out_ms) {
    held_ = true;
    return Wait{kWhenWoken};
  }
  bool would_block = false;
  const auto record = context_.storage.log().read_record(
      timer.key.position, static_cast<std::size_t>(timer.size), &would_block);
  if (would_block) return fetch(timer);
  if (std::exchange(time_ms_, timer.key.out_ms) != timer.key.out_ms) recalled_.clear();
  if (!record) {
    kLog.error("the timer message at {} cannot be read and is skipped: {}", timer.key.position.v,
               record.error().message);
    if (!timer.recall) newest_ = timer.key;
  } else if (timer.recall) {
    LogPosition& last = recalled_[{
        std::string(protocol::find_property(record->properties, property::kRealTopic).value_or("")),
        std::string(storage::RecordFacts::of(record->properties).recalled_key)}];
    last = std::max(last, storage::send_order(*record));
  } else if (const auto wait = deliver(*record, timer.key)) {
    return wait;
  }
  window_.pop();
  return std::nullopt;
}

TimerDelivery::Wait TimerDelivery::fetch(const TimerEntry& timer) {
  fetching_ = true;
  context_.storage.log().fetch(timer.key.position, static_cast<std::size_t>(timer.size),
                               guard([this] {
                                 fetching_ = false;
                                 wake(milliseconds(0));
                               }));
  return {kWhenWoken};
}

// Whether the producer has cancelled (recalled) this timer after sending it. Apache RocketMQ before
// 5.5 writes the recalled key as "topic+key".
bool TimerDelivery::recalled(std::string_view topic, const protocol::RecordView& timer) const {
  if (recalled_.empty()) return false;
  const std::string name(topic),
      key(protocol::find_property(timer.properties, property::kUniqKey).value_or(""));
  const auto is_recalled_as = [&](const std::string& spelling) {
    const auto recall = recalled_.find({name, spelling});
    return recall != recalled_.end() && storage::send_order(timer) < recall->second;
  };
  return is_recalled_as(key) || is_recalled_as(name + '+' + key);
}

std::optional<TimerDelivery::Wait> TimerDelivery::deliver(const protocol::RecordView& record,
                                                          const state::TimerKey& timer) {
  const std::string bytes(record.bytes);  // an append may invalidate the view
  const auto stored = protocol::decode_record(bytes);
  assert(stored);
  const auto target = storage::real_target(stored->properties);
  if (!target || target->topic == state::kTimerTopic) {
    kLog.error("the timer message at {} has no target topic and is skipped", timer.position.v);
  } else if (!recalled(target->topic, *stored)) {
    // A timer of a deleted topic is dropped now. Postponed, it could reach the topic's successor.
    std::int64_t early_ms = too_early_ms(*stored);
    if (early_ms > 0 && !find_destination(context_, *stored)) early_ms = 0;
    // Leaders' clocks differ, so a timer can fire slightly early. A short wait is cheaper than
    // storing the timer again.
    if (early_ms > 0 && early_ms <= kWaitMaxMs) return Wait{milliseconds(early_ms)};
    const auto done =
        early_ms > 0 ? postpone(*stored, timer, early_ms) : send_to_topic(*stored, *target, timer);
    if (!done) {
      static RateLimit limit(10000);
      kLog.warn(limit, "delivery of due timer messages is postponed: {}", done.error().message);
      return Wait{kRetryTimersAfter};
    }
  }
  if (target) census_.over(timer.position, target->topic);
  newest_ = timer;
  return std::nullopt;
}

// Returns the time left until the timer is due by the wall clock. Returns 0 if it is due, or cannot
// be postponed.
std::int64_t TimerDelivery::too_early_ms(const protocol::RecordView& stored) const {
  if (!has_capacity_for_notes(stored.properties)) return 0;
  return ms_until_time_of_day(stored.properties, context_.storage.log().store_clock());
}

Result<void> TimerDelivery::send_to_topic(const protocol::RecordView& stored,
                                          const storage::RealTarget& target,
                                          const state::TimerKey& timer) {
  const auto destination = find_destination(context_, stored);
  if (!destination) {
    count_dropped(context_, target.topic);
    return {};
  }
  OutgoingMessage message = written_again(stored);
  std::string properties(message.properties);
  if (properties.contains(property::kTimerPostponedMs) ||
      properties.contains(storage::kFirstPositionProperty)) {
    auto edited = protocol::Properties::parse(properties);
    edited.erase(property::kTimerPostponedMs);
    edited.erase(storage::kFirstPositionProperty);
    properties = edited.text();
  }
  if (has_capacity_for_notes(properties)) {
    protocol::append_property(properties, property::kTimerEnqueueMs,
                              std::to_string(stored.store_timestamp_ms));
    protocol::append_property(properties, property::kTimerDequeueMs,
                              std::to_string(context_.storage.log().store_time_ms()));
  }
  message.topic = target.topic;
  message.queue_id = destination->queue_id;
  message.properties = properties;
  message.step = storage::TimerStep{timer.position};
  restore_further_queues(context_, message);
  GANTRY_TRY(appender_.append(message));
  ++counts_[std::string(target.topic)].delivered;
  return {};
}

// A timer fires too early if the wall clock was set back after it was stored. This appends one
// record that replaces it with a later timer.
Result<void> TimerDelivery::postpone(const protocol::RecordView& stored,
                                     const state::TimerKey& timer, std::int64_t by_ms) {
  const std::int64_t deliver_ms =
      context_.storage.store_time().passed_ms() + std::min(by_ms, kPostponeMaxMs);
  const std::int64_t out_ms = std::max(out_ms_at(deliver_ms), timer.out_ms + 1);
  OutgoingMessage message = written_again(stored);
  auto edited = protocol::Properties::parse(message.properties);
  for (const auto& [name, value] : {std::pair{property::kTimerOutMs, out_ms},
                                    std::pair{property::kTimerPostponedMs, timer.out_ms}}) {
    edited.erase(name);
    edited.set(name, std::to_string(value));
  }
  const std::string properties = edited.text();
  message.topic = state::kTimerTopic;
  message.queue_id = kTimerQueue;
  message.properties = properties;
  message.step = storage::TimerStep{timer.position};
  const auto appended = GANTRY_TRY(appender_.append(message));
  uncommitted_.add(appended.end, out_ms);
  uncommitted_from_ms_ = std::min(uncommitted_from_ms_, out_ms);
  return {};
}

std::int64_t TimerDelivery::behind_ms() const {
  const TimerEntry* const first = active() ? window_.first() : nullptr;
  if (first == nullptr) return 0;
  const std::int64_t now_ms = context_.storage.store_time().passed_ms();
  return std::max<std::int64_t>(0, now_ms - first->key.out_ms - kTimerOutBeforeMs);
}

protocol::TimerCheckpoint TimerDelivery::checkpoint() const {
  const std::int64_t now_ms = context_.storage.store_time().passed_ms();
  const index::ConsumeQueue* const queue =
      context_.storage.queues().find(state::kTimerTopic, kTimerQueue);
  const std::int64_t known = queue == nullptr ? 0 : queue->max().v;
  return {.next_ms = now_ms - behind_ms(),
          .log_position = 0,
          .queue_offset = known,
          .masters_queue_offset = known,
          .version = {}};
}

// --- old log files -------------------------------------------------------------------------------

Result<std::vector<StoredTimer>> TimerDelivery::next_stored(QueueOffset& from, LogPosition limit,
                                                            std::size_t max,
                                                            std::int64_t entries_max) const {
  std::vector<StoredTimer> found;
  const index::ConsumeQueue* const queue =
      context_.storage.queues().find(state::kTimerTopic, kTimerQueue);
  if (queue == nullptr) return found;
  from = std::max(from, queue->min());
  const QueueOffset end = from + std::min(queue->max() - from, entries_max);
  std::size_t bytes = 0;
  for (QueueOffset at = from; at < end && found.size() < max && bytes < kLookupBytesMax; ++at) {
    const auto entry = GANTRY_TRY(queue->at(at));
    if (entry.position >= limit) break;
    const TimerEntry timer =
        storage::timer_entry(entry).value_or(TimerEntry{{0, entry.position}, entry.size, false});
    const bool over = entry.blank() || timer.key.position < moved_below_ ||
                      (timer.key.out_ms > 0 && !waits(timer));
    if (!over) {
      found.push_back({at, timer});
      bytes += static_cast<std::size_t>(entry.size);
    }
    if (found.empty()) from = at + 1;
  }
  return found;
}

bool TimerDelivery::find_needed(HoldSearch& search, WorkBudget& /*budget*/) const {
  const auto next = next_stored(search.limit, 1);
  if (!next) {
    kLog.error("no log files are deleted, because they may hold pending timer messages: {}",
               next.error().message);
    search.add(context_.storage.log().begin());
  } else if (!next->empty()) {
    search.add(next->front().timer.key.position);
  }
  return true;
}

void TimerDelivery::relocate(LogPosition limit, std::move_only_function<void()> done) {
  auto next = next_stored(limit, kMovesAtOnce);
  if (!next || next->empty() || !active()) return done();
  look_up(
      context_.storage.log(), lifetime_.guard([this, limit, next = *std::move(next),
                                               done = std::move(done)](LogLookup& lookup) mutable {
        std::vector<Result<std::string>> records;
        records.reserve(next.size());
        for (const StoredTimer& stored : next) {
          records.push_back(lookup.record(stored.timer.key.position));
        }
        if (!lookup.complete()) return;
        std::size_t bytes = 0;
        for (std::size_t i = 0; i < next.size(); ++i) {
          // Stop relocating after a temporary read error. The timer stays pending at its old
          // position, which keeps that log file from being deleted.
          if (is_transient_failure(records[i])) return done();
          const std::string record = std::move(records[i]).value_or("");
          bytes += record.size();
          if (!active() || !write_again(next[i].timer, record)) return done();
          stored_from_ = next[i].offset + 1;
        }
        move_timer_ = context_.loop.after(
            pause_after(bytes),
            [this, limit, done = std::move(done)]() mutable { relocate(limit, std::move(done)); });
      }));
}

// Copies the timer's record, `bytes`, to the end of the log. Skips a timer that is corrupt or no
// longer pending. Returns false only if the append fails.
bool TimerDelivery::write_again(TimerEntry timer, std::string_view bytes) {
  const auto record = protocol::decode_record(bytes);
  const auto facts = record ? storage::RecordFacts::of(record->properties) : storage::RecordFacts{};
  timer.key.out_ms = facts.timer_out_ms;
  timer.recall = !facts.recalled_key.empty();
  if (!record) {
    kLog.error("the pending timer message at {} cannot be read and is lost: {}",
               timer.key.position.v, record.error().message);
  } else if (waits(timer)) {
    OutgoingMessage message = written_again(*record);
    const std::string properties = storage::properties_for_move(*record);
    message.properties = properties;
    message.topic = state::kTimerTopic;
    message.queue_id = kTimerQueue;
    message.step = storage::TimerMove{timer.key.position};
    message.kind = replog::AppendKind::kRelocated;
    const auto appended = appender_.append(message);
    if (!appended) return false;
    uncommitted_.add(appended->end, timer.key.out_ms);
    moved_below_ = timer.key.position + 1;
    if (const auto target = storage::real_target(record->properties); target && !timer.recall) {
      census_.over(timer.key.position, target->topic);
    }
  }
  return true;
}

// --- Apache RocketMQ -----------------------------------------------------------------------------

// Returns the first `max` pending timers in log order. The timer topic's consume queue cannot be
// used for this: entries that Apache RocketMQ wrote lack the delivery time.
Result<std::map<LogPosition, TimerEntry>> TimerDelivery::first_waiting(std::size_t max) const {
  storage::TimerIndex& index = writer_.timers();
  std::map<LogPosition, TimerEntry> first;
  std::array<TimerEntry, 256> entries;
  for (auto slot = index.slot_from(0); slot;
       slot = index.slot_from(*slot + storage::TimerIndex::kSlotMs)) {
    for (QueueOffset at(0);;) {
      const auto count = GANTRY_TRY(index.read(*slot, at, entries));
      if (count == 0) break;
      if (first.size() == max && entries[0].key.position > first.rbegin()->first) break;
      for (const TimerEntry& timer : std::span(entries).first(count)) {
        if (waits(timer)) first.emplace(timer.key.position, timer);
        if (first.size() > max) first.erase(std::prev(first.end()));
      }
    }
  }
  return first;
}

// Prepares the store for a switch back to Apache RocketMQ. RocketMQ would redeliver every delivered
// timer that follows a pending one in the timer queue. To prevent that, the pending timers are
// moved to the end of the queue.
void TimerDelivery::on_stopping() {
  const storage::StoreView& storage = context_.storage;
  const index::ConsumeQueue* const queue =
      context_.storage.queues().find(state::kTimerTopic, kTimerQueue);
  if (queue == nullptr || !storage.leading() || !storage.alone()) return;
  const auto found = first_waiting(kHandedOverMax + 1);
  if (!found) {
    return kLog.warn("Apache RocketMQ would redeliver timer messages from this store: {}",
                     found.error().message);
  }
  const std::map<LogPosition, TimerEntry>& waiting = *found;
  const auto bytes_at = [this](LogPosition position) {
    return context_.storage.log().read_record_blocking(position).value_or("");
  };
  QueueOffset from = queue->max();
  if (!waiting.empty()) {
    const std::string bytes = bytes_at(waiting.begin()->first);
    const auto record = protocol::decode_record(bytes);
    from = record ? record->queue_offset : queue->min();
  }
  const bool mixed = queue->max() - from > std::ssize(waiting);
  if (waiting.size() > kHandedOverMax) {
    kLog.warn(
        "more than {} timer messages are pending: Apache RocketMQ would redeliver those stored "
        "after the first of them",
        kHandedOverMax);
  } else if (mixed) {
    from = queue->max();
    for (const auto& [position, timer] : waiting) {
      // Give up if a timer's record is unreadable. Skipping it would lose the timer, although the
      // record might still be repaired.
      const std::string bytes = bytes_at(position);
      if (bytes.empty() || !write_again(timer, bytes)) return;
    }
  }
  const auto left =
      storage::leave_timers_to_apache(context_.files, context_.config.store_path_root_dir, from,
                                      context_.storage.log().store_time_ms());
  if (!left) {
    kLog.warn("Apache RocketMQ would redeliver timer messages from this store: {}",
              left.error().message);
  }
}

}  // namespace gantry::broker
