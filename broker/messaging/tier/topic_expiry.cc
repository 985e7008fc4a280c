// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/tier/topic_expiry.h"

#include <algorithm>

#include "broker/messaging/queue/queue_bounds.h"
#include "broker/messaging/queue/reserve_time.h"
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

}  // namespace

TopicExpiry::TopicExpiry(MessagingContext& context, Tiering& tiering, const LagService& lag,
                         StaleLeaseMover& stale_leases, LiteLeases& lite_leases)
    : LifecycleListener(context.lifecycle, Stage::kBackground),
      context_(context),
      tiering_(tiering),
      stale_leases_(stale_leases),
      lite_leases_(lite_leases),
      survey_(context, lag) {
  timer_ = context_.loop.every(kExpiryCheckPeriod, [this] {
    if (context_.clock.steady_us() >= next_round_us_) run();
  });
}

void TopicExpiry::on_stopping() {
  timer_.reset();
  lifetime_.end();
}

void TopicExpiry::run() {
  if (!context_.storage.leading() || !has_topic_retention(context_)) return;
  const bool is_tiered = context_.storage.state().tier().is_enabled();
  next_round_us_ = context_.clock.steady_us() +
                   (is_tiered ? kOffloadedExpiryPeriod : kLocalExpiryPeriod).count();
  is_asked_ = std::exchange(is_running_, true);
  if (is_asked_) return;
  topic_.clear();
  const auto settings = is_tiered ? tiering_.settings().effective() : std::nullopt;
  if (!settings || !settings->keeps_unread) return visit_later();
  survey_.start(lifetime_.guard([this](UnreadMessages unread) {
    unread_ = std::move(unread);
    visit_later();
  }));
}

std::optional<TopicExpiry::Rule> TopicExpiry::rule_of(const protocol::TopicConfig& topic) const {
  if (!is_offloaded_topic(topic.topic_name) || !has_topic_retention(context_)) return std::nullopt;
  const auto own_ms = reserve_time_ms(topic);
  const bool has_own =
      own_ms && !retention_in_force(context_).inherited.contains(site_key::kTopicRetention);
  if (!context_.storage.state().tier().is_enabled()) {
    if (!has_own || was_restored_within(context_, *own_ms)) return std::nullopt;
    return Rule{*own_ms};
  }
  // After a restore, expiry pauses for tierDeleteAfter, so that an administrator can raise the
  // retention. Without the pause, the messages of an old backup would be deleted at once.
  const auto settings = tiering_.settings().effective();
  if (has_begun_anew_within(context_, settings ? 1000 * settings->delete_after_s : INT64_MAX))
    return std::nullopt;
  if (has_own) return Rule{*own_ms};
  if (!settings || (settings->keeps_unread && !unread_)) return std::nullopt;
  return Rule{std::max(own_ms.value_or(0), hours_as_ms(settings->retention_hours)),
              settings->keeps_unread};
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
    unread_.reset();
    tiering_.collect();
    if (is_asked_) run();
    return;
  }
  topic_ = (*next)->topic_name;
  const auto rule = rule_of(**next);
  const auto segments = state.tier().segments_from(state.topics().retained_from(topic_));
  if (!rule ||
      (!segments.empty() && !is_old(segments[0].from, segments[0].first_ms, rule->retention_ms))) {
    return visit_later();
  }
  look_up_messages(context_, lifetime_.guard([this, rule](LogLookup& lookup) {
    // The user may have raised the retention time while the lookup waited for data.
    const auto* const topic = context_.storage.proposals().find_topic(topic_);
    const bool is_void = lookup.failure() || !context_.storage.leading() || topic == nullptr ||
                         rule_of(*topic) != rule;
    if (is_void) return visit_later();
    const state::TopicStart start = find_start(lookup, *rule);
    if (lookup.complete()) start.offsets.empty() ? visit_later() : move_leases(start);
  }));
}

state::TopicStart TopicExpiry::find_start(LogLookup& lookup, const Rule& rule) const {
  LogPosition unread(INT64_MAX);
  if (rule.keeps_unread) unread = unread_->first_linked_in(topic_);
  const auto is_retained = [&](LogPosition position, std::int64_t store_ms) {
    return position >= unread || !is_old(position, store_ms, rule.retention_ms);
  };
  // `lookup` caches search results, and the topic might be recreated meanwhile. So the cache key is
  // the position at which the topic begins.
  const std::int64_t begin =
      context_.storage.state().topics().begin(topic_).value_or(LogPosition()).v;
  state::TopicStart start{context_.storage.log().committed(), {}};
  for (const std::int32_t id : context_.storage.queues().queue_ids(topic_)) {
    auto first = first_message_past(context_, lookup, topic_, id, begin, is_retained);
    if (const auto from = rule.keeps_unread ? unread_->first_in(topic_, id) : std::nullopt;
        from && *from < first.offset) {
      // If that message cannot be read, the topic's position stays where it is.
      const auto message = message_at(context_, lookup, topic_, id, *from);
      first = message.value_or(tier::MessagePlace{*from, LogPosition(begin)});
    }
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
