// SPDX-License-Identifier: Apache-2.0
#include "operator/autoscaling/group_meter.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace gantry::ops {
namespace {

using protocol::GroupLoad;

constexpr std::int64_t kSecondUs = 1'000'000;
constexpr std::int64_t kIntervalUs = 5 * kSecondUs, kWindowUs = 60 * kSecondUs;
constexpr std::int64_t kReadingAgeMaxUs = 30 * kSecondUs;
// With a backlog of fewer seconds, consumers may be idle, so their rate understates their capacity.
constexpr double kBacklogSeconds = 10;

struct Growth {
  std::int64_t arrivals = 0, finished = 0;
};

// Returns nullopt if something other than sends and deliveries has changed the lag, such as an
// offset reset, a purge or a new filter.
std::optional<Growth> growth_between(const GroupLoad& before, const GroupLoad& after) {
  const std::int64_t ready = after.ready - before.ready, lag = after.lag - before.lag;
  const std::int64_t delivered = after.delivered - before.delivered;
  const std::int64_t stored = after.stored - before.stored;
  const std::int64_t repeated = after.redelivered - before.redelivered;
  // A pop redelivery is new work. Messages pulled again after a rebalance only move to another
  // consumer's buffer; counting them would make each new replica trigger another scale-up.
  const std::int64_t rewound = after.shares_queues == true ? 0 : repeated;
  const std::int64_t arrivals = std::min(ready + delivered - rewound, stored + repeated - rewound);
  if (delivered < 0 || ready - rewound > stored || arrivals < 0) return std::nullopt;
  // Both terms are upper bounds. The second also counts the messages that the filter rejects.
  const std::int64_t finished = std::min(delivered - repeated - (lag - ready), stored - lag);
  return Growth{arrivals, std::max<std::int64_t>(finished, 0)};
}

// Keeps `since_us` set to the time from which a condition has held, and returns its duration.
std::int64_t duration_of(bool holds, std::optional<std::int64_t>& since_us, std::int64_t now_us) {
  since_us = holds ? since_us.value_or(now_us) : std::optional<std::int64_t>();
  return now_us - since_us.value_or(now_us);
}

}  // namespace

void GroupMeter::note(const std::string& name, LoadReading reading) {
  OnSet& set = sets_[name];
  const std::int64_t now_us = reading.at_us;
  first_us_ = first_us_.value_or(now_us);
  if (!set.base || set.base->term != reading.term || now_us - set.base->at_us > kReadingAgeMaxUs)
    set.base = set.latest = reading;
  if (set.latest && reading.load.delivered > set.latest->load.delivered) served_us_ = now_us;
  if (const std::int64_t length_us = now_us - set.base->at_us; length_us >= kIntervalUs) {
    if (const auto grown = growth_between(set.base->load, reading.load)) {
      set.intervals.push_back({now_us, length_us, grown->arrivals, grown->finished, consumers_});
      if (grown->finished > 0) stalled_since_us_.reset();
    }
    set.base = reading;
  }
  while (!set.intervals.empty() && set.intervals.front().end_us <= now_us - kWindowUs)
    set.intervals.pop_front();
  set.latest = std::move(reading);
  set.problem.clear();
}

void GroupMeter::note_silence(const std::string& set, std::string problem) {
  sets_[set].problem = std::move(problem);
}

bool GroupMeter::concerns(const std::string& name) const {
  const auto set = sets_.find(name);
  if (set == sets_.end() || !set->second.latest) return true;
  const GroupLoad& load = set->second.latest->load;
  return load.lag > 0 || std::ranges::any_of(load.queues, [](auto count) { return count > 0; });
}

void GroupMeter::add_rates(const OnSet& set, std::int64_t now_us, GroupFigures& group,
                           double& finished, double& per_consumer) {
  Interval sum;
  double consumer_seconds = 0;
  for (const Interval& interval : set.intervals) {
    if (interval.end_us <= now_us - kWindowUs) continue;
    sum.length_us += interval.length_us;
    sum.arrivals += interval.arrivals;
    sum.finished += interval.finished;
    consumer_seconds += static_cast<double>(interval.consumers * interval.length_us) / kSecondUs;
  }
  group.has_enough_samples = group.has_enough_samples && sum.length_us >= kWindowUs / 2;
  // Divide by at least half the window, so that an early burst does not count as a lasting rate.
  const double seconds = static_cast<double>(std::max(sum.length_us, kWindowUs / 2)) / kSecondUs;
  group.arrivals += static_cast<double>(sum.arrivals) / seconds;
  finished += static_cast<double>(sum.finished) / seconds;
  if (consumer_seconds > 0) per_consumer += static_cast<double>(sum.finished) / consumer_seconds;
}

Result<GroupFigures> GroupMeter::figures(std::span<const std::string> sets, std::int64_t now_us) {
  GroupFigures group{.has_enough_samples = now_us - first_us_.value_or(now_us) >= kWindowUs};
  std::vector<std::int64_t> queues;  // by topic
  std::vector<std::string> missing;
  bool is_counted = false, is_shared = false, is_exclusive = false;
  double finished = 0, per_consumer = 0;
  const OnSet none;
  for (const std::string& name : sets) {
    const auto found = sets_.find(name);
    const OnSet& set = found == sets_.end() ? none : found->second;
    const bool responds =
        set.latest && set.problem.empty() && now_us - set.latest->at_us <= kReadingAgeMaxUs;
    // A gRPC consumer may be connected to any set.
    if (responds) group.consumers = std::max(group.consumers, set.latest->load.consumers);
    if (!concerns(name)) continue;
    if (!responds)
      missing.push_back(set.problem.empty() ? "broker set " + name + " has not responded"
                                            : set.problem);
    if (!set.latest) continue;
    // An unreachable set's consumers and queues still count, because it is expected back.
    const GroupLoad& load = set.latest->load;
    group.consumers = std::max(group.consumers, load.consumers);
    queues.resize(std::max(queues.size(), load.queues.size()));
    for (std::size_t topic = 0; topic < load.queues.size(); ++topic)
      queues[topic] += load.queues[topic];
    if (load.shares_queues) (*load.shares_queues ? is_shared : is_exclusive) = true;
    if (!responds) continue;
    is_counted = true;
    group.lag += load.lag;
    if (load.lite_topics) group.lite_topics = group.lite_topics.value_or(0) + *load.lite_topics;
    group.is_throttled = group.is_throttled || (load.is_throttled && load.lag > 0);
    group.broadcasts = group.broadcasts || load.broadcasts;
    add_rates(set, now_us, group, finished, per_consumer);
  }
  group.missing = fmt::format("{}", fmt::join(missing, "; "));
  if (!is_counted && !missing.empty()) return make_error(ErrorCode::kUnavailable, group.missing);
  // Cap kept_consumers, or a consumer that is not a replica would raise the count at every step.
  const std::pair gaps(!missing.empty(), !group.has_enough_samples);
  if (std::exchange(gaps_, gaps) != gaps)
    consumers_before_gap_ = std::max(consumers_, group.consumers);
  group.kept_consumers = std::min(group.consumers, consumers_before_gap_);
  consumers_ = group.consumers;
  if (!queues.empty()) group.queues = std::ranges::max(queues);
  group.shares_queues = is_shared && !is_exclusive;
  group.was_just_served = served_us_ && now_us - *served_us_ <= kIntervalUs;
  const bool has_work = group.lag > 0 && group.consumers > 0;
  group.stalled_s = duration_of(has_work, stalled_since_us_, now_us) / kSecondUs;
  const bool has_backlog = has_work && !group.is_throttled && finished > 0 &&
                           static_cast<double>(group.lag) > kBacklogSeconds * finished;
  const bool has_just_finished = group.stalled_s * kSecondUs <= kIntervalUs;
  if (duration_of(has_backlog, backlog_since_us_, now_us) >= kWindowUs && has_just_finished)
    observed_rate_ = per_consumer;
  group.observed_rate = observed_rate_;
  return group;
}

}  // namespace gantry::ops
