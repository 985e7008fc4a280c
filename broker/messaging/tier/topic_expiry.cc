// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/tier/topic_expiry.h"

#include <algorithm>

#include "base/decimal.h"
#include "broker/messaging/queue/queue_bounds.h"
#include "broker/messaging/queue/site_settings.h"
#include "broker/messaging/queue/stored_record.h"
#include "broker/messaging/read/offset_by_time.h"
#include "logging/log.h"

namespace gantry::broker {
namespace {

constexpr Logger kLog("retention");
constexpr std::chrono::seconds kExpiryCheckPeriod{10};
// Expiry runs less often with tiered storage, where it costs a bucket request for each queue.
constexpr std::chrono::microseconds kLocalExpiryPeriod = std::chrono::minutes(10),
                                    kOffloadedExpiryPeriod = std::chrono::hours(1);

std::int64_t reserve_time_hours(const protocol::TopicConfig& topic) {
  const auto found = topic.attributes.find("reserve.time");
  if (found == topic.attributes.end()) return -1;
  std::string_view text = found->second;
  if (text.starts_with('+')) text.remove_prefix(1);
  // An unparsable value keeps the messages for ever.
  return leading_number<std::int64_t>(text, INT64_MAX);
}

// After a restore, expiry pauses for the duration of the setting tierDeleteAfter, so that an
// administrator can raise the retention time. Without the pause, the messages of an old backup
// would be deleted at once.
bool was_just_restored(MessagingContext& context, const SharedSettings& shared) {
  const state::StateMachine& state = context.storage.state();
  if (!state.tier().is_enabled() || context.storage.raft().membership().recoveries.empty())
    return false;
  const auto settings = shared.effective();
  if (!settings || context.storage.is_recording_fork()) return true;
  const auto& forks = state.forks().forks();
  return !forks.empty() &&
         context.clock.wall_ms() - forks.back().wall_ms < 1000 * settings->delete_after_s;
}

}  // namespace

TopicExpiry::TopicExpiry(MessagingContext& context, Tiering& tiering, StaleLeaseMover& stale_leases,
                         LiteLeases& lite_leases)
    : LifecycleListener(context.lifecycle, Stage::kBackground),
      context_(context),
      tiering_(tiering),
      stale_leases_(stale_leases),
      lite_leases_(lite_leases) {
  timer_ = context_.loop.every(kExpiryCheckPeriod, [this] {
    if (context_.clock.steady_us() >= next_round_us_) run();
  });
}

void TopicExpiry::on_stopping() {
  timer_.reset();
  lifetime_.end();
}

void TopicExpiry::run() {
  if (!context_.storage.leading() || !has_topic_retention(context_) ||
      context_.storage.state().feature_level() < state::kTieringLevel) {
    return;
  }
  const bool is_tiered = context_.storage.state().tier().is_enabled();
  next_round_us_ = context_.clock.steady_us() +
                   (is_tiered ? kOffloadedExpiryPeriod : kLocalExpiryPeriod).count();
  is_asked_ = std::exchange(is_running_, true);
  if (is_asked_) return;
  topic_.clear();
  visit_later();
}

std::optional<std::int64_t> TopicExpiry::retention_ms(const protocol::TopicConfig& topic) const {
  constexpr std::int64_t kHourMs = 3'600'000;
  if (!is_offloaded_topic(topic.topic_name) || !has_topic_retention(context_)) return std::nullopt;
  if (was_just_restored(context_, tiering_.settings())) return std::nullopt;
  std::int64_t hours = reserve_time_hours(topic);
  if (hours <= 0 || retention_in_force(context_).inherited.contains(site_key::kTopicRetention)) {
    if (!context_.storage.state().tier().is_enabled()) return std::nullopt;
    const auto settings = tiering_.settings().effective();
    if (!settings) return std::nullopt;
    hours = std::max(hours, settings->retention_hours);
  }
  return std::min(hours, INT64_MAX / kHourMs) * kHourMs;
}

bool TopicExpiry::is_old(LogPosition position, std::int64_t store_ms,
                         std::int64_t retention_ms) const {
  return context_.storage.store_time().now_ms(position) - store_ms > retention_ms;
}

void TopicExpiry::visit_later() {
  context_.loop.post(lifetime_.guard([this] { visit_next(); }));
}

void TopicExpiry::visit_next() {
  const state::StateMachine& state = context_.storage.state();
  auto next = state.topics().all().lower_bound(topic_ + '\0');
  if (next == state.topics().all().end() || !context_.storage.leading()) {
    is_running_ = false;
    tiering_.collect();
    if (is_asked_) run();
    return;
  }
  topic_ = (*next)->topic_name;
  const auto kept_ms = retention_ms(**next);
  const auto segments = state.tier().segments_from(state.topics().retained_from(topic_));
  if (!kept_ms ||
      (!segments.empty() && !is_old(segments[0].from, segments[0].first_ms, *kept_ms))) {
    return visit_later();
  }
  look_up_messages(context_, lifetime_.guard([this, kept_ms](LogLookup& lookup) {
    // The user may have raised the retention time while the lookup waited for data.
    const auto* const topic = context_.storage.proposals().find_topic(topic_);
    const bool is_void = lookup.failure() || !context_.storage.leading() || topic == nullptr ||
                         retention_ms(*topic) != kept_ms;
    if (is_void) return visit_later();
    const state::TopicStart start = find_start(lookup, *kept_ms);
    if (lookup.complete()) start.offsets.empty() ? visit_later() : move_leases(start);
  }));
}

state::TopicStart TopicExpiry::find_start(LogLookup& lookup, std::int64_t retention_ms) const {
  const auto is_retained = [&](LogPosition position, std::int64_t store_ms) {
    return !is_old(position, store_ms, retention_ms);
  };
  // `lookup` caches search results, and the topic might be recreated meanwhile. So the cache key is
  // the position at which the topic begins.
  const std::int64_t begin =
      context_.storage.state().topics().begin(topic_).value_or(LogPosition()).v;
  state::TopicStart start{context_.storage.log().committed(), {}};
  for (const std::int32_t id : context_.storage.queues().queue_ids(topic_)) {
    const auto first = first_message_past(context_, lookup, topic_, id, begin, is_retained);
    start.position = std::min(start.position, first.position);
    if (first.offset > queue_bounds(context_, topic_, id).value_or(QueueBounds()).min) {
      start.offsets[id] = first.offset;
    }
  }
  return start;
}

// The messages before `start` are about to expire. Saves those that POP consumers have leased but
// not acked, by moving them to the end of the log.
void TopicExpiry::move_leases(const state::TopicStart& start) {
  stale_leases_.move_before(topic_, start, lifetime_.guard([this, start](bool has_moved_all) {
    if (!has_moved_all) return visit_later();
    const state::LiteTable& lites = context_.storage.state().lites();
    if (lites.of(topic_) == nullptr && lites.of(state::LiteTable::kLightQueues) == nullptr)
      return commit(start);
    lite_leases_.move_before(topic_, start.position, lifetime_.guard([this, start](bool is_clear) {
      is_clear ? commit(start) : visit_later();
    }));
  }));
}

void TopicExpiry::commit(const state::TopicStart& start) {
  context_.storage.proposals().set_topic_starts(
      {{topic_, start}}, lifetime_.guard([this](const Result<void>& done) {
        if (!done)
          kLog.warn("expiring old messages of {} failed: {}", topic_, done.error().message);
        visit_later();
      }));
}

}  // namespace gantry::broker
