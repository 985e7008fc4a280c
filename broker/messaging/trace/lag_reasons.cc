// SPDX-License-Identifier: Apache-2.0
// The part of GroupExplainer that is about a whole group.
#include <fmt/format.h>

#include "broker/messaging/queue/queue_bounds.h"
#include "broker/messaging/read/offset_by_time.h"
#include "broker/messaging/trace/group_explainer.h"
#include "protocol/group_topics.h"
#include "protocol/queue_names.h"
#include "state/topic_rules.h"

namespace gantry::broker {
namespace {

constexpr std::chrono::seconds kProgressPeriod{2};
constexpr std::size_t kSampledQueuesMax = 2000;  // per period
// Clients commit their offsets every 5 s, and first after 10 s.
constexpr std::int64_t kStuckAfterMs = 15'000;
constexpr std::size_t kExplainedTopicsMax = 200, kQueueReasonsMax = 20;
// How many of a topic's newest messages are tested against a tag filter, or an SQL92 filter.
constexpr std::int64_t kTagSamples = 1024, kSqlSamples = 128;

}  // namespace

void GroupExplainer::on_leading(Term /*term*/) {
  progress_ = {};
  timer_ = context_.loop.every(kProgressPeriod, [this] {
    if (sampling_.is_running()) return;
    sampling_.start({[this, count = std::size_t{0}](WorkBudget& budget) mutable {
      return sample(count, budget);
    }});
  });
}

bool GroupExplainer::sample(std::size_t& count, WorkBudget& budget) {
  constexpr WorkBudget::Cost kQueueCost{700};
  if (!context_.storage.leading()) return true;
  const std::int64_t now_ms = context_.clock.steady_us() / 1000;
  const auto& groups = clients_.all_consumers();
  auto group = groups.lower_bound(next_group_);
  for (; group != groups.end() && count < kSampledQueuesMax && !budget.is_spent(); ++group) {
    for (const auto& [topic, subscription] : group->second.subscriptions) {
      if (++count > 2 * kSampledQueuesMax) break;
      const std::vector<QueueLag> queues = lag_.unfiltered_lag(group->first, topic);
      count += queues.size();
      budget.spend(kQueueCost, 1 + queues.size());
      for (std::size_t id = 0; id < queues.size(); ++id) {
        const std::uint64_t key = hashed_key(group->first, topic, id);
        const auto oldest = queues[id].oldest_unacknowledged;
        if (!oldest) {
          progress_.erase(key);
          continue;
        }
        Progress& progress = progress_.use(key);
        // A long pause between samples means that the group was offline.
        if (progress.oldest != *oldest || now_ms - progress.sampled_ms > kStuckAfterMs)
          progress = {*oldest, now_ms};
        progress.sampled_ms = now_ms;
      }
    }
  }
  next_group_ = group == groups.end() ? "" : group->first;
  return group == groups.end() || count >= kSampledQueuesMax;
}

// Collects the reasons of one group.
class GroupExplainer::Survey {
 public:
  Survey(const GroupExplainer& explainer, LogLookup& lookup, const std::string& group,
         const TopicCheck& may)
      : explainer_(explainer),
        context_(explainer.context_),
        lookup_(lookup),
        group_(group),
        may_(may) {}

  void add_topic(const std::string& topic) {
    const std::vector<QueueLag> queues = explainer_.lag_.lag(lookup_, group_, topic);
    const auto obstacle = explainer_.obstacle(group_, topic);
    const std::size_t known = result.reasons.size();
    std::int64_t messages = 0;
    for (std::size_t id = 0; id < queues.size(); ++id) {
      messages += queues[id].messages();
      const auto oldest = queues[id].oldest_unacknowledged;
      if (!oldest) continue;
      const QueuePlace place{topic, static_cast<std::int32_t>(id), *oldest};
      const auto stored_ms = store_time_at(context_, lookup_, topic, place.queue_id, *oldest);
      if (!stored_ms) continue;
      if (result.oldest_waiting_ms == 0 || *stored_ms < result.oldest_waiting_ms)
        result.oldest_waiting_ms = *stored_ms;
      if (!obstacle && result.reasons.size() < kQueueReasonsMax)
        add_queue(place, queues[id], context_.clock.wall_ms() - *stored_ms);
    }
    if (messages > 0 && result.reasons.size() == known) {
      const std::string waiting = fmt::format("{} waiting", messages);
      if (obstacle) {
        result.reasons.push_back({obstacle->state, waiting + "; " + obstacle->detail, topic});
      } else {
        result.reasons.push_back(
            {protocol::is_retry_topic(topic) ? "retrying" : "backlog", waiting, topic});
      }
    }
    if (protocol::is_retry_topic(topic)) return;
    const FilterText filter = explainer_.lag_.filters().find(group_, topic);
    if (!filter.expression.empty()) result.filters[topic] = {filter.type, filter.expression};
    if (messages == 0 && !matches_everything(filter.expression))
      test_filter(topic, filter, static_cast<std::int32_t>(queues.size()));
  }

  void add_dead_letters(const std::string& topic) {
    const auto queue = queue_bounds(context_, topic, 0);
    if (!queue || queue->min == queue->max) return;
    result.reasons.push_back({"dead letters",
                              fmt::format("{} in the dead-letter queue", queue->max - queue->min),
                              topic, -1, id_at({topic, 0, queue->max - 1})});
  }

  protocol::GroupExplanation result;

 private:
  void add_queue(const QueuePlace& place, const QueueLag& lag, std::int64_t age_ms) {
    const auto& [topic, id, offset] = place;
    const auto* const window = context_.storage.state().pops().find(group_, topic, id);
    const auto* const lease = window == nullptr ? nullptr : window->find(offset);
    const Progress progress =
        explainer_.progress_.value_or(hashed_key(group_, topic, static_cast<std::size_t>(id)), {});
    const auto committed = context_.storage.offsets().query(group_, topic, id);
    const bool has_moved = committed.value_or(progress.oldest) > progress.oldest;
    const std::int64_t idle_ms =
        has_moved ? 0 : std::min(age_ms, progress.sampled_ms - progress.since_ms);
    protocol::LagReason reason{"stuck", {}, topic, id};
    if (lease != nullptr && lease->returns > 0) {
      reason.reason = "retrying";
      reason.detail = fmt::format("offset {} was delivered {} times", offset.v, lease->returns + 1);
    } else if (idle_ms < kStuckAfterMs) {
      return;
    } else if (lag.inflight > 0) {
      reason.detail = fmt::format("offset {} was delivered, and is unfinished after {}", offset.v,
                                  duration_text(idle_ms));
    } else {
      reason.detail =
          fmt::format("no consumer has fetched offset {} for {}", offset.v, duration_text(idle_ms));
    }
    if (lag.inflight > 0 && lag.messages() > 1 && explainer_.is_ordered({group_, topic, id}))
      reason.reason = "blocked";
    reason.message_id = id_at(place);
    result.reasons.push_back(std::move(reason));
  }

  void test_filter(const std::string& topic, const FilterText& text, std::int32_t queues) {
    const MessageFilter filter = explainer_.filter_of(topic, text);
    const std::int64_t samples = filter.needs_properties() ? kSqlSamples : kTagSamples;
    FilterBudget budget = FilterBudget::for_request();
    std::int64_t tested = 0;
    LogPosition newest;
    for (std::int32_t id = 0; id < queues && tested < samples; ++id) {
      const auto queue = queue_bounds(context_, topic, id);
      if (!queue || queue->local == nullptr) continue;
      const QueueOffset from =
          std::max(queue->local_min, queue->max - (samples + queues - 1) / queues);
      std::vector<index::QueueEntry> entries(static_cast<std::size_t>(queue->max - from));
      entries.resize(queue->local->try_read(from, entries).value_or(0));
      for (const index::QueueEntry& entry : entries) {
        if (entry.blank()) continue;
        if (filter.needs_properties()) {
          if (budget.is_spent()) break;
          const auto copy = copy_at(entry.position);
          if (!copy) continue;
          if (filter.matches_properties(copy->properties, budget)) return;
        } else if (filter.matches(entry.tags_code)) {
          return;
        }
        ++tested;
        if (bytes_read_ <= kLookupBytesMax) newest = std::max(newest, entry.position);
      }
    }
    if (tested == 0) return;
    const auto copy = copy_at(newest);
    const auto why = copy ? explainer_.mismatch(group_, topic, copy->properties) : std::nullopt;
    result.reasons.push_back(
        {"filter matches nothing",
         fmt::format("none of the newest {} messages matches{}", tested, why ? "; " + *why : ""),
         topic, -1, copy ? copy->id : ""});
  }

  std::optional<MessageCopy> copy_at(LogPosition position) {
    if (bytes_read_ > kLookupBytesMax) return std::nullopt;
    const std::string bytes = lookup_.record(position).value_or("");
    bytes_read_ += bytes.size();
    const auto record = protocol::decode_record(bytes);
    if (!record) return std::nullopt;
    return MessageCopy(context_, *record);
  }

  std::string id_at(const QueuePlace& place) {
    const auto found = message_at(context_, lookup_, place.queue, place.queue_id, place.offset);
    const auto copy = found ? copy_at(found->position) : std::nullopt;
    return copy && (!may_ || may_(copy->origin, access::kGet)) ? copy->id : "";
  }

  const GroupExplainer& explainer_;
  MessagingContext& context_;
  LogLookup& lookup_;
  const std::string& group_;
  const TopicCheck& may_;
  std::size_t bytes_read_ = 0;
};

protocol::GroupExplanation GroupExplainer::explain(LogLookup& lookup, const std::string& group,
                                                   const TopicCheck& may) const {
  Survey survey(*this, lookup, group, may);
  std::size_t count = 0;
  for (const std::string& topic : lag_.topics_of(group)) {
    if ((!may || may(topic, access::kGet)) && ++count <= kExplainedTopicsMax)
      survey.add_topic(topic);
  }
  if (const std::string dlq = protocol::dlq_topic(group); !may || may(dlq, access::kGet))
    survey.add_dead_letters(dlq);
  return std::move(survey.result);
}

}  // namespace gantry::broker
