// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/trace/progress_sampler.h"

#include <algorithm>

#include "broker/common/memory_budgets.h"
#include "broker/common/recent_table.h"
#include "broker/common/stats.h"
#include "memory/estimates.h"
#include "protocol/group_topics.h"
#include "runtime/process_limits.h"

namespace gantry::broker {
namespace {

constexpr std::chrono::seconds kProgressPeriod{2};
constexpr std::size_t kSampledQueuesMax = 10'000;  // per period
// A group keeps its samples while its consumers restart.
constexpr std::int64_t kProgressExpiryMs = 60'000;

}  // namespace

ProgressSampler::ProgressSampler(MessagingContext& context, const ClientManager& clients,
                                 LagService& lag)
    : LifecycleListener(context.lifecycle, Stage::kBackground),
      context_(context),
      clients_(clients),
      lag_(lag),
      bytes_max_(lag_bytes(runtime::process_limits().memory_bytes)) {}

void ProgressSampler::on_leading(Term /*term*/) {
  round_ = {now_ms()};
  timer_ = context_.loop.every(kProgressPeriod, [this] {
    if (sampling_.is_running()) return;
    sampling_.start(
        {[this, count = std::size_t{0}](WorkBudget& budget) mutable {
           return round_.has_sampled_all || sample(count, budget);
         },
         [this](WorkBudget& budget) { return !round_.has_sampled_all || sweep(budget); }});
  });
}

void ProgressSampler::on_following() {
  timer_.reset();
  sampling_.stop();
  topics_.clear();
  queue_count_ = 0;
  round_ = {};
  was_incomplete_ = false;
}

bool ProgressSampler::sample(std::size_t& count, WorkBudget& budget) {
  constexpr WorkBudget::Cost kQueueCost{700};
  const auto& groups = clients_.all_consumers();
  for (auto group = groups.lower_bound(round_.group); group != groups.end(); ++group) {
    if (group->first != round_.group) round_.topic.clear();
    round_.group = group->first;
    const auto& topics = group->second.subscriptions;
    for (auto topic = topics.lower_bound(round_.topic);; ++topic) {
      if (count >= kSampledQueuesMax || budget.is_spent()) {
        if (topic != topics.end()) round_.topic = topic->first;
        return count >= kSampledQueuesMax;
      }
      const std::size_t work =
          1 + (topic == topics.end() ? 0 : sample_topic(group->first, topic->first));
      count += work;
      budget.spend(kQueueCost, work);
      if (topic == topics.end()) break;
      round_.topic = topic->first + '\0';
    }
  }
  return round_.has_sampled_all = true;
}

std::size_t ProgressSampler::sample_topic(const std::string& group, const std::string& topic) {
  constexpr std::size_t kTopicBytes = memory::kNodeBytes + sizeof(TopicProgress) + 32;
  const std::vector<QueueLag> queues = lag_.unfiltered_lag(group, topic);
  const bool has_lag = std::ranges::any_of(
      queues, [](const QueueLag& lag) { return lag.oldest_unacknowledged.has_value(); });
  const std::size_t wanted = has_lag ? queues.size() : 0;
  const DeliveryOutcomes outcomes = counters(group, topic);
  const std::uint64_t key = hashed_key(group, topic);
  auto found = topics_.find(key);
  const bool is_new = found == topics_.end();
  if (is_new && !has_lag && outcomes.delivered == 0) return queues.size();
  const std::size_t held = is_new ? 0 : found->second.queues.size();
  const std::size_t bytes = (topics_.size() + (is_new ? 1 : 0)) * kTopicBytes +
                            (queue_count_ - held + wanted) * sizeof(QueueProgress);
  if (bytes > bytes_max_) {
    round_.is_incomplete = true;
    return queues.size();
  }
  const std::int64_t time_ms = now_ms();
  if (is_new) found = topics_.emplace(key, TopicProgress{OutcomeWindow(time_ms)}).first;
  TopicProgress& progress = found->second;
  progress.sampled_ms = time_ms;
  progress.outcomes.sample(outcomes, time_ms);
  if (wanted != held) progress.queues = std::vector<QueueProgress>(wanted);
  queue_count_ = queue_count_ - held + wanted;
  for (std::size_t id = 0; id < wanted; ++id) {
    const QueueOffset oldest = queues[id].oldest_unacknowledged.value_or(QueueOffset(-1));
    if (progress.queues[id].oldest != oldest) progress.queues[id] = {oldest, time_ms};
  }
  return queues.size();
}

bool ProgressSampler::sweep(WorkBudget& budget) {
  constexpr WorkBudget::Cost kTopicCost{100};
  for (auto at = topics_.lower_bound(round_.swept); at != topics_.end();) {
    round_.swept = at->first;
    if (budget.is_spent()) return false;
    budget.spend(kTopicCost);
    if (at->second.sampled_ms >= round_.began_ms - kProgressExpiryMs) {
      ++at;
      continue;
    }
    queue_count_ -= at->second.queues.size();
    at = topics_.erase(at);
  }
  was_incomplete_ = round_.is_incomplete;
  round_ = {now_ms()};
  return true;
}

DeliveryOutcomes ProgressSampler::counters(const std::string& group,
                                           const std::string& topic) const {
  DeliveryOutcomes all;
  if (const GroupTopicStats* const stats = context_.stats.find_group_topic(topic, group)) {
    all = {static_cast<std::int64_t>(stats->get_messages),
           static_cast<std::int64_t>(stats->send_back_messages), stats->deliveries.repeated,
           static_cast<std::int64_t>(stats->dead_letters)};
  }
  if (const auto* const retries =
          context_.stats.find_group_topic(protocol::retry_topic(group), group))
    all.dead_retries = static_cast<std::int64_t>(retries->dead_letters);
  all.acknowledged = all.delivered - all.redelivered - all.sent_back;
  if (const auto* const windows = context_.storage.state().pops().tree().queues(group, topic)) {
    for (const auto& [id, window] : *windows) all.acknowledged -= std::ssize(window.leases());
  }
  return all;
}

const ProgressSampler::TopicProgress* ProgressSampler::find(const std::string& group,
                                                            const std::string& topic) const {
  const auto found = topics_.find(hashed_key(group, topic));
  return found == topics_.end() ? nullptr : &found->second;
}

std::vector<std::int64_t> ProgressSampler::idle_ms(const std::string& group,
                                                   const std::string& topic) const {
  const ConsumerGroup* const online = clients_.consumers(group);
  const TopicProgress* const progress = find(group, topic);
  if (online == nullptr || progress == nullptr || progress->queues.empty()) return {};
  const std::vector<QueueLag> queues = lag_.unfiltered_lag(group, topic);
  const std::int64_t time_ms = now_ms();
  std::vector<std::int64_t> times(queues.size());
  for (std::size_t id = 0; id < std::min(queues.size(), progress->queues.size()); ++id) {
    const auto& [oldest, since_ms] = progress->queues[id];
    if (queues[id].oldest_unacknowledged == oldest)
      times[id] = time_ms - std::max(since_ms, online->online_since_ms);
  }
  return times;
}

std::int64_t ProgressSampler::sampled_idle_ms(const std::string& group,
                                              const std::string& topic) const {
  const TopicProgress* const progress = find(group, topic);
  if (progress == nullptr) return 0;
  const std::int64_t time_ms = now_ms();
  std::int64_t longest_ms = 0;
  for (const auto& [oldest, since_ms] : progress->queues) {
    if (oldest.v >= 0) longest_ms = std::max(longest_ms, time_ms - since_ms);
  }
  return longest_ms;
}

DeliveryOutcomes ProgressSampler::recent_outcomes(const std::string& group,
                                                  const std::string& topic) const {
  const TopicProgress* const progress = find(group, topic);
  const DeliveryOutcomes all = counters(group, topic);
  return progress == nullptr ? all : progress->outcomes.recent(all);
}

}  // namespace gantry::broker
