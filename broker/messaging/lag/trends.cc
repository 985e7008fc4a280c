// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/lag/trends.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cmath>
#include <utility>

#include "broker/common/memory_budgets.h"
#include "broker/common/stats.h"
#include "broker/messaging/queue/light_queues.h"
#include "broker/messaging/queue/lite_rules.h"
#include "protocol/lite.h"
#include "runtime/process_limits.h"

namespace gantry::broker {
namespace {

constexpr std::int64_t kTrendIntervalMs = protocol::Trend::kIntervalMs;
constexpr std::int64_t kTrendSpanMs = (kTrendRounds - 1) * kTrendIntervalMs;
constexpr std::size_t kTrendWorkPerSlice = 400, kTopicsListedAtOnceMax = 1000;

// Rounds begin at multiples of the interval, so that the points of all members can be added up.
std::int64_t interval_start_ms(const Clock& clock) {
  return clock.wall_ms() / kTrendIntervalMs * kTrendIntervalMs;
}

// Visits the entries of one bucket and advances `bucket`. Returns false after the last one.
bool visit_bucket(const auto& table, std::size_t& bucket, const auto& visit) {
  if (bucket >= table.bucket_count()) return false;
  for (auto entry = table.begin(bucket); entry != table.end(bucket); ++entry)
    visit(entry->first, entry->second);
  ++bucket;
  return true;
}

// After a rehash, a round can visit a counter twice or miss it. No message is counted twice, and
// the next round catches up.
std::uint32_t take_increase(std::uint64_t counter, std::uint64_t& sampled) {
  return static_cast<std::uint32_t>(counter - std::exchange(sampled, counter));
}

}  // namespace

Trends::Trends(MessagingContext& context, LagService& lag)
    : LifecycleListener(context.lifecycle, Stage::kBackground),
      context_(context),
      lag_(lag),
      topics_(trend_bytes(runtime::process_limits().memory_bytes)),
      groups_(trend_bytes(runtime::process_limits().memory_bytes)) {}

void Trends::on_started() {
  round_.time_ms = interval_start_ms(context_.clock);
  round_began_us_ = context_.clock.steady_us();
  clock_timer_ = context_.loop.every(std::chrono::seconds(1), [this] { begin_round_if_due(); });
}

void Trends::on_stopping() {
  clock_timer_.reset();
  slice_timer_.reset();
}

void Trends::begin_round_if_due() {
  const std::int64_t time_ms = interval_start_ms(context_.clock);
  if (slice_timer_ || time_ms == round_.time_ms) return;
  const std::int64_t now_us = context_.clock.steady_us();
  const auto elapsed_us = static_cast<double>(now_us - std::exchange(round_began_us_, now_us));
  const double intervals = std::max(1.0, std::round(elapsed_us / 1000 / kTrendIntervalMs));
  round_ = {.number = round_.number + 1,
            .time_ms = time_ms,
            .seconds = intervals * kTrendIntervalMs / 1000,
            .has_lag = context_.storage.leading()};
  // Rounds lie in the future after the wall clock was set back.
  std::erase_if(finished_, [&](const Round& old) {
    return old.time_ms >= time_ms || old.time_ms <= time_ms - kTrendSpanMs ||
           old.number + kTrendRounds <= round_.number;
  });
  topics_.begin_round();
  groups_.begin_round();
  cursor_ = {};
  run_slice();
}

void Trends::run_slice() {
  static constexpr std::array kPhases = {&Trends::sweep, &Trends::sample_sent,
                                         &Trends::sample_delivered, &Trends::sample_lag};
  for (work_ = 0; work_ < kTrendWorkPerSlice; ++work_) {
    if ((this->*kPhases[cursor_.phase])() || ++cursor_.phase < kPhases.size()) continue;
    finished_.push_back(round_);
    return slice_timer_.reset();
  }
  slice_timer_ = context_.loop.after(std::chrono::milliseconds(1), [this] { run_slice(); });
}

bool Trends::sweep() {
  const state::StateMachine& state = context_.storage.state();
  return topics_.sweep([&](std::string_view name) {
    return state.topics().find(name) != nullptr;
  }) || groups_.sweep([&](std::string_view name) { return state.groups().find(name) != nullptr; });
}

bool Trends::sample_sent() {
  const auto sample = [this](std::string_view topic, const TopicStats& stats) {
    const std::uint32_t sent = take_increase(stats.put_messages, stats.sampled_messages);
    stats.sampled_increase = sent;
    topics_.add(topic, {.sent = sent});
    // Delayed and transactional messages pass through a system topic, and must count only once.
    if (!stats.of_system) round_.total.sent += sent;
  };
  return visit_bucket(context_.stats.topics(), cursor_.sent_bucket, sample);
}

bool Trends::sample_delivered() {
  const auto sample = [this](std::string_view key, const GroupTopicStats& stats) {
    const std::uint32_t delivered = take_increase(stats.get_messages, stats.sampled_messages);
    const std::size_t at = key.find('@');
    topics_.add(key.substr(0, at), {.delivered = delivered});
    groups_.add(key.substr(at + 1), {.delivered = delivered});
    round_.total.delivered += delivered;
  };
  return visit_bucket(context_.stats.groups(), cursor_.delivered_bucket, sample);
}

bool Trends::sample_lag() {
  if (!round_.has_lag) return false;
  if (cursor_.topics.empty()) {
    if (!cursor_.offsets_bucket) return begin_next_group();
    take_topics_from_offsets();
    return true;
  }
  const std::string& topic = cursor_.topics.back();
  LogLookup lookup(context_.storage.log(), nullptr, BucketUse::kNever);
  lookup.forbid_deferrals();  // an estimate is enough
  std::int64_t lag = 0;
  for (const QueueLag& queue : lag_.lag(lookup, cursor_.group, topic)) {
    lag += queue.messages();
    ++work_;
  }
  const auto stats = context_.stats.topics().find(topic);
  groups_.add(cursor_.group,
              {.sent = stats == context_.stats.topics().end() ? 0 : stats->second.sampled_increase,
               .lag = lag});
  if (!is_light_queue(context_, topic)) topics_.add(topic, {.lag = lag});
  round_.total.lag += lag;
  cursor_.topics.pop_back();
  return true;
}

bool Trends::begin_next_group() {
  const state::StateMachine& state = context_.storage.state();
  const auto next = state.groups().all().upper_bound(std::string_view(cursor_.group));
  if (next == state.groups().all().end()) return false;
  cursor_.group = (*next)->group_name;
  const auto* const offsets = state.offsets().tree().topics(cursor_.group);
  const std::size_t with_offsets = offsets == nullptr ? 0 : offsets->size();
  if (with_offsets <= kTopicsListedAtOnceMax) {
    cursor_.topics = lag_.topics_of(cursor_.group);
    work_ += with_offsets + cursor_.topics.size();
  } else if (const std::string_view parent = lite_topic_of(**next); !parent.empty()) {
    cursor_.topics.emplace_back(parent);
  } else {
    cursor_.offsets_bucket = 0;  // listing so many topics at once would stall the loop
  }
  return true;
}

void Trends::take_topics_from_offsets() {
  const auto* const offsets = context_.storage.state().offsets().tree().topics(cursor_.group);
  const auto take = [this](const std::string& topic, const auto& /*queues*/) {
    if (!protocol::is_lite_queue(topic) && !lag_.has_left(cursor_.group, topic))
      cursor_.topics.push_back(topic);
  };
  if (offsets == nullptr || !visit_bucket(*offsets, *cursor_.offsets_bucket, take))
    cursor_.offsets_bucket.reset();
}

protocol::Trend Trends::total() const { return read(nullptr, {}); }

protocol::Trend Trends::read(const TrendTable* table, std::string_view name) const {
  protocol::Trend trend;
  for (const Round& round : finished_) {
    const auto sample = table == nullptr ? round.total : table->find(name, round.number);
    if (!sample) {
      trend.is_incomplete = true;
      continue;
    }
    trend.points.push_back({round.time_ms, sample->sent / round.seconds,
                            sample->delivered / round.seconds,
                            round.has_lag ? std::optional(sample->lag) : std::nullopt});
  }
  return trend;
}

}  // namespace gantry::broker
