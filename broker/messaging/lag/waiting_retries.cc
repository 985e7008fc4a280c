// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/lag/waiting_retries.h"

#include <algorithm>

#include "broker/common/pop_time.h"
#include "broker/common/retry_topics.h"
#include "broker/messaging/queue/lite_rules.h"
#include "broker/messaging/queue/named_queue.h"
#include "protocol/group_topics.h"
#include "protocol/lite.h"
#include "protocol/properties.h"
#include "state/system_topics.h"
#include "storage/real_target.h"
#include "storage/timer_index.h"

namespace gantry::broker {
namespace {

// The estimated memory of an entry of counts_, levels_ and timers_.
constexpr std::size_t kRetryCountBytes = 640, kDelayedRetryBytes = 16, kRetryTimerBytes = 64;
constexpr std::size_t kRetryRecordsAtOnce = 128;
constexpr std::int64_t kRetryEntriesAtOnce = 1024;

std::int64_t postponed_in(MessagingContext& context, std::string_view group,
                          std::string_view topic) {
  const auto* const windows = context.storage.state().pops().tree().queues(group, topic);
  if (windows == nullptr) return 0;
  const std::int64_t now_ms = context.storage.store_time().passed_ms();
  std::int64_t messages = 0;
  for (const auto& [id, window] : *windows) {
    if (window.begin() != context.storage.offsets().query(group, topic, id)) continue;
    messages += std::ranges::count_if(window.leases(), [&](const state::PopWindow::Lease& lease) {
      return waits_for_next_attempt(lease.second, now_ms);
    });
  }
  return messages;
}

std::int64_t postponed_in_lites(MessagingContext& context, std::string_view group,
                                std::string_view parent) {
  const state::StateMachine& state = context.storage.state();
  const auto* const config = state.groups().find(group);
  const auto* const queues = state.pops().tree().topics(group);
  if (config == nullptr || queues == nullptr || lite_topic_of(*config) != parent) return 0;
  std::int64_t messages = 0;
  for (const auto& [queue, windows] : *queues) {
    const auto lite = protocol::split_lite_queue(queue);
    if (lite && lite->topic == parent) messages += postponed_in(context, group, queue);
  }
  return messages;
}

bool is_pending_timer(const MessagingContext& context, const index::QueueEntry& entry) {
  const auto timer = storage::timer_entry(entry);
  return timer && !timer->recall && context.storage.state().timers().waits(timer->key);
}

// Whether a retry that was stored at `position` would be due by now.
bool is_older_than_any_delay(MessagingContext& context, LogLookup& lookup, LogPosition position) {
  const storage::DelayLevels& levels = context.storage.delay_levels();
  std::int64_t longest_ms = 0;
  for (std::int32_t level = 1; level <= levels.max_level(); ++level)
    longest_ms = std::max(longest_ms, levels.delay_ms(level));
  const auto stored_ms = lookup.store_time_ms(position);
  return stored_ms && context.storage.store_time().now_ms(position) - *stored_ms > longest_ms;
}

}  // namespace

WaitingRetries::WaitingRetries(MessagingContext& context, std::size_t bytes_max)
    : LifecycleListener(context.lifecycle), context_(context), bytes_max_(bytes_max) {
  context_.storage.add_observer(*this);
}

WaitingRetries::~WaitingRetries() { context_.storage.remove_observer(*this); }

bool WaitingRetries::catch_up() {
  if (!context_.storage.leading()) return false;
  if (!tenure_) {
    tenure_.emplace();
    const index::QueueStore& queues = context_.storage.queues();
    for (const std::string_view topic : {state::kTimerTopic, state::kScheduleTopic}) {
      for (const std::int32_t id : queues.queue_ids(topic))
        unread_.push_back({topic, id, queues.find(topic, id)->max()});
    }
    read_on();
  }
  return unread_.empty();
}

std::int64_t WaitingRetries::count(std::string_view group, std::string_view topic) {
  drop_delivered();
  const auto sent_back_to = [&](const std::string& retry_topic) {
    const auto found = counts_.find({retry_topic, std::string(topic)});
    return found == counts_.end() ? 0 : found->second;
  };
  std::int64_t messages =
      sent_back_to(protocol::retry_topic(group)) + postponed_in_lites(context_, group, topic);
  if (protocol::popped_topic(group, topic) != topic) return messages;
  messages += postponed_in(context_, group, topic);
  for (const std::string& retries : pop_retry_topics(context_.storage.proposals(), group, topic))
    messages += sent_back_to(retries) + postponed_in(context_, group, retries);
  return messages;
}

std::vector<std::string> WaitingRetries::topics_of(std::string_view group) const {
  const std::string retry_topic = protocol::retry_topic(group);
  std::vector<std::string> topics;
  for (auto next = counts_.lower_bound({retry_topic, {}});
       next != counts_.end() && next->first.first == retry_topic; ++next) {
    topics.push_back(next->first.second);
  }
  return topics;
}

void WaitingRetries::on_message(const protocol::RecordView& record, std::int64_t tags_code) {
  if (tenure_ && (record.topic == state::kScheduleTopic || record.topic == state::kTimerTopic))
    add(record, tags_code);
}

void WaitingRetries::on_following() {
  tenure_.reset();
  unread_.clear();
  levels_.clear();
  timers_.clear();
  counts_.clear();
  bytes_ = 0;
}

void WaitingRetries::read_on() {
  if (unread_.empty()) return;
  look_up(context_.storage.log(),
          tenure_->guard([this](LogLookup& lookup) { read_piece(lookup); }));
}

void WaitingRetries::read_piece(LogLookup& lookup) {
  Unread& unread = unread_.back();
  const state::StateMachine& state = context_.storage.state();
  const index::ConsumeQueue* const queue =
      context_.storage.queues().find(unread.topic, unread.queue_id);
  const bool has_timers = unread.topic == state::kTimerTopic;
  QueueOffset first = queue == nullptr ? unread.end : queue->min();
  if (!has_timers) first = std::max(first, state.delays().next(unread.queue_id + 1));
  std::vector<std::pair<std::string, std::int64_t>> records;  // with their tags codes
  std::optional<LogPosition> oldest;
  std::size_t bytes = 0;
  QueueOffset end = unread.end;
  while (end > first && unread.end - end < kRetryEntriesAtOnce &&
         records.size() < kRetryRecordsAtOnce && bytes < kLookupBytesMax) {
    end = end - 1;
    const auto entry = queue->at(end);
    if (!entry || entry->blank()) continue;
    oldest = entry->position;
    if (has_timers && !is_pending_timer(context_, *entry)) continue;
    records.emplace_back(lookup.record(entry->position).value_or(""), entry->tags_code);
    bytes += static_cast<std::size_t>(entry->size);
  }
  const bool is_done =
      end <= first || (has_timers && oldest && is_older_than_any_delay(context_, lookup, *oldest));
  if (!lookup.complete()) return;
  for (const auto& [stored, tags_code] : records) {
    if (const auto record = protocol::decode_record(stored)) add(*record, tags_code);
  }
  if (is_done) {
    unread_.pop_back();
    return read_on();
  }
  unread.end = end;
  context_.loop.post(tenure_->guard([this] { read_on(); }));
}

void WaitingRetries::add(const protocol::RecordView& record, std::int64_t tags_code) {
  const auto target = storage::timer_target(record.properties);
  if (!target || !protocol::is_retry_topic(target->topic)) return;
  const bool is_timer = record.topic == state::kTimerTopic;
  const auto timer = storage::timer_entry(
      {record.position, static_cast<std::int32_t>(record.total_size), tags_code});
  drop_delivered();
  if (is_full() || (is_timer && !timer)) return;
  // A client can put any text into this property, and must not create a series with each.
  auto origin = protocol::find_property(record.properties, protocol::property::kRetryTopic);
  if (!origin || !resolve_queue(context_, *origin)) origin = target->topic;
  const auto [count, is_new] =
      counts_.try_emplace({std::string(target->topic), std::string(*origin)}, 0);
  ++count->second;
  bytes_ += (is_new ? kRetryCountBytes : 0) + (is_timer ? kRetryTimerBytes : kDelayedRetryBytes);
  if (is_timer) {
    timers_.emplace(timer->key, count);
    timers_moved_below_ = std::min(timers_moved_below_, timer->key.position);
    return;
  }
  std::deque<Delayed>& level = levels_[record.queue_id + 1];
  const bool is_newest = level.empty() || level.back().offset < record.queue_offset;
  level.insert(is_newest ? level.end() : level.begin(), {record.queue_offset, count});
}

void WaitingRetries::release(Counts::iterator count) {
  if (--count->second > 0) return;
  counts_.erase(count);
  bytes_ -= kRetryCountBytes;
}

void WaitingRetries::drop_delivered() {
  const state::StateMachine& state = context_.storage.state();
  for (auto& [level, delayed] : levels_) {
    const QueueOffset next = state.delays().next(level);
    for (; !delayed.empty() && delayed.front().offset < next; delayed.pop_front()) {
      release(delayed.front().count);
      bytes_ -= kDelayedRetryBytes;
    }
  }
  // Timers fire in the order of their keys, but any of them can be relocated.
  const LogPosition moved_below = state.timers().moved_below();
  const bool have_moved = std::exchange(timers_moved_below_, moved_below) != moved_below;
  for (auto timer = timers_.begin(); timer != timers_.end();) {
    if (state.timers().waits(timer->first)) {
      if (!have_moved) break;
      ++timer;
      continue;
    }
    release(timer->second);
    bytes_ -= kRetryTimerBytes;
    timer = timers_.erase(timer);
  }
}

}  // namespace gantry::broker
