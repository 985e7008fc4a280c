// SPDX-License-Identifier: Apache-2.0
// The part of GroupExplainer that is about a whole group.
#include <fmt/format.h>

#include <algorithm>

#include "broker/common/pop_time.h"
#include "broker/messaging/queue/queue_bounds.h"
#include "broker/messaging/read/offset_by_time.h"
#include "broker/messaging/trace/group_explainer.h"
#include "protocol/group_topics.h"
#include "protocol/queue_names.h"
#include "state/topic_rules.h"

namespace gantry::broker {
namespace {

using protocol::LagCause;

// Clients commit their offsets every 5 s, and first after 10 s.
constexpr std::int64_t kStuckAfterMs = 15'000;
constexpr std::size_t kExplainedTopicsMax = 200, kQueueReasonsMax = 20;
constexpr std::size_t kSubscriberBytesMax = 2U << 20;
// How many of a topic's newest messages are tested against a tag filter, or an SQL92 filter.
constexpr std::int64_t kTagSamples = 1024, kSqlSamples = 128;
// Older dead letters do not make a group failing. The newest few tell which topics they come from.
constexpr std::int64_t kRecentLetterMs = 300'000, kLetterSamples = 16;

LagCause cause_of_obstacle(protocol::MessageState state) {
  if (state == protocol::MessageState::kThrottled) return LagCause::kThrottled;
  return state == protocol::MessageState::kNoConsumer ? LagCause::kNoConsumer : LagCause::kDisabled;
}

}  // namespace

// Collects the reasons of one group.
class GroupExplainer::Survey {
 public:
  Survey(const GroupExplainer& explainer, LogLookup& lookup, const std::string& group,
         const TopicCheck& may)
      : explainer_(explainer),
        context_(explainer.context_),
        lookup_(lookup),
        group_(group),
        may_(may),
        online_(explainer.clients_.consumers(group)) {}

  protocol::GroupExplanation run() && {
    const std::vector<std::string> topics = choose_topics();
    for (const std::string& topic : topics) add_topic(topic);
    add_failures(topics);
    if (const std::string dlq = protocol::dlq_topic(group_); may_see(dlq)) add_dead_letters(dlq);
    if (online_ != nullptr) add_subscribers();
    const auto* const config = context_.storage.state().groups().find(group_);
    if (explainer_.locks_.any_held(group_) ||
        (config != nullptr && config->consume_message_orderly))
      result_.is_ordered = true;
    if (online_ != nullptr && explainer_.progress_.is_incomplete())
      notes_.insert("The broker's memory budget for finding stuck queues is exhausted.");
    result_.notes.assign(notes_.begin(), notes_.end());
    std::ranges::stable_partition(
        result_.reasons, [](const protocol::LagReason& one) { return is_root_cause(one.reason); });
    return std::move(result_);
  }

 private:
  // A user who may consume a topic learns nothing new from the reasons.
  bool may_see(std::string_view topic) const {
    return !may_ || may_(topic, access::kGet) || may_(topic, access::kSub);
  }
  bool members_differ() const {
    return online_ != nullptr && online_->member_subscriptions.differ();
  }

  // Returns the topics to examine, sorted. If there are too many, those with symptoms are chosen.
  std::vector<std::string> choose_topics() {
    std::set<std::string> all, suspects;
    for (std::string& topic : explainer_.lag_.topics_of(group_)) all.insert(std::move(topic));
    for (std::string& topic : explainer_.lag_.topics_with_retries(lookup_, group_))
      suspects.insert(std::move(topic));
    if (members_differ()) add_disputed_topics(suspects);
    all.insert(suspects.begin(), suspects.end());
    std::vector<std::string> topics;
    for (const std::string& topic : all) (may_see(topic) ? topics : hidden_).push_back(topic);
    if (!hidden_.empty()) {
      notes_.insert(
          fmt::format("{} of the group's topics were not examined, because you may not read them.",
                      hidden_.size()));
    }
    if (topics.size() <= kExplainedTopicsMax) return topics;
    notes_.insert(fmt::format("Only {} of the group's {} topics were examined.",
                              kExplainedTopicsMax, topics.size()));
    std::set<std::pair<std::int64_t, std::string>> ranked;
    for (std::string& topic : topics) {
      const std::int64_t rank = suspects.contains(topic)
                                    ? INT64_MIN
                                    : -explainer_.progress_.sampled_idle_ms(group_, topic);
      ranked.emplace(rank, std::move(topic));
    }
    topics.clear();
    for (auto at = ranked.begin(); topics.size() < kExplainedTopicsMax; ++at)
      topics.push_back(at->second);
    std::ranges::sort(topics);
    return topics;
  }

  void add_disputed_topics(std::set<std::string>& topics) const {
    const auto& variants = online_->member_subscriptions.variants();
    std::map<std::pair<std::string_view, std::uint64_t>, std::size_t>
        counts;  // by topic and filter
    for (const auto& [key, variant] : variants) {
      for (const auto& [topic, filter] : variant.filters)
        ++counts[{topic, filter_key(filter.type, filter.expression)}];
    }
    for (const auto& [subscription, count] : counts) {
      if (count < variants.size()) topics.emplace(subscription.first);
    }
  }

  void add_topic(const std::string& topic) {
    const std::vector<QueueLag> queues = explainer_.lag_.lag(lookup_, group_, topic);
    const auto obstacle = explainer_.obstacle(group_, topic);
    const std::vector<std::int64_t> idle_ms = explainer_.progress_.idle_ms(group_, topic);
    const std::size_t known = result_.reasons.size();
    std::map<LagCause, std::size_t> unlisted;
    std::int64_t messages = 0;
    bool has_unread_queue = false;
    for (std::size_t id = 0; id < queues.size(); ++id) {
      messages += queues[id].messages();
      const auto oldest = queues[id].oldest_unacknowledged;
      if (!oldest) continue;
      const QueuePlace place{topic, static_cast<std::int32_t>(id), *oldest};
      const auto stored_ms = store_time_at(context_, lookup_, topic, place.queue_id, *oldest);
      if (!stored_ms) continue;
      if (result_.oldest_waiting_ms == 0 || *stored_ms < result_.oldest_waiting_ms)
        result_.oldest_waiting_ms = *stored_ms;
      const std::int64_t age_ms = context_.clock.wall_ms() - *stored_ms;
      if (age_ms >= kStuckAfterMs && queues[id].inflight == 0) has_unread_queue = true;
      if (obstacle) continue;
      auto reason =
          queue_reason(place, queues[id], id < idle_ms.size() ? std::min(age_ms, idle_ms[id]) : 0);
      if (!reason) continue;
      if (++queue_reasons_ > kQueueReasonsMax) {
        ++unlisted[reason->reason];
        continue;
      }
      reason->message_id = id_at(place);
      result_.reasons.push_back(*std::move(reason));
    }
    for (const auto& [cause, count] : unlisted)
      result_.reasons.push_back(
          {cause, fmt::format("{} queues that are not listed", count), topic});
    const bool is_retries = protocol::is_retry_topic(topic);
    if (messages > 0 && result_.reasons.size() == known) {
      const std::string waiting = fmt::format("{} waiting", messages);
      if (obstacle) {
        result_.reasons.push_back(
            {cause_of_obstacle(obstacle->state), waiting + "; " + obstacle->detail, topic});
      } else {
        result_.reasons.push_back(
            {is_retries ? LagCause::kRetrying : LagCause::kBacklog, waiting, topic});
      }
    }
    if (is_retries) {
      due_retries_ += messages;
      return;
    }
    const FilterText filter = explainer_.lag_.filters().find(group_, topic);
    if (!filter.expression.empty()) result_.filters[topic] = {filter.type, filter.expression};
    if (add_conflict(topic, has_unread_queue)) return;
    if (messages == 0 && !matches_everything(filter.expression))
      test_filter(topic, filter, static_cast<std::int32_t>(queues.size()));
  }

  std::optional<protocol::LagReason> queue_reason(const QueuePlace& place, const QueueLag& lag,
                                                  std::int64_t idle_ms) const {
    const auto& [topic, id, offset] = place;
    const auto* const window = context_.storage.state().pops().find(group_, topic, id);
    const auto* const lease = window == nullptr ? nullptr : window->find(offset);
    protocol::LagReason reason{LagCause::kStuck, {}, topic, id};
    if (lease != nullptr && lease->returns > 0) {
      reason.reason = LagCause::kRetrying;
      reason.detail = fmt::format("offset {} was delivered {} times", offset.v, lease->returns + 1);
    } else if (idle_ms < kStuckAfterMs) {
      return std::nullopt;
    } else if (lag.inflight > 0) {
      reason.detail = fmt::format("offset {} was delivered, and is unfinished after {}", offset.v,
                                  duration_text(idle_ms));
    } else {
      reason.detail =
          fmt::format("no consumer has fetched offset {} for {}", offset.v, duration_text(idle_ms));
    }
    if (lag.inflight > 0 && lag.messages() > 1 && explainer_.is_ordered({group_, topic, id}))
      reason.reason = LagCause::kBlocked;
    return reason;
  }

  // Returns whether the members disagree on the topic.
  bool add_conflict(const std::string& topic, bool has_unread_queue) {
    if (!members_differ()) return false;
    const std::vector<Faction> factions = factions_of(*online_, topic, false);
    if (factions.size() < 2) return false;
    // Pull consumers may assign queues themselves, and broadcasting consumers share none. Either
    // may then rightly read different topics.
    const auto filters =
        std::ranges::count_if(factions, [](const Faction& one) { return one.filter != nullptr; });
    const bool may_split = online_->consume_type == protocol::ConsumeType::kActively ||
                           online_->message_model == protocol::MessageModel::kBroadcasting;
    if (filters == 1 && may_split && !has_unread_queue) return false;
    result_.reasons.push_back({LagCause::kSubscriptionsDiffer, factions_text(factions), topic});
    return true;
  }

  // The retries of a topic that the user may not see are shown under the group's retry topic.
  void add_failures(const std::vector<std::string>& topics) {
    const std::string retries = protocol::retry_topic(group_);
    for (const std::string& topic : topics) {
      if (topic == retries || !protocol::is_retry_topic(topic)) add_failures_in(topic, topic);
    }
    for (const std::string& topic :
         std::span(hidden_).first(std::min(hidden_.size(), kExplainedTopicsMax))) {
      if (!protocol::is_retry_topic(topic)) add_failures_in(topic, retries);
    }
    if (explainer_.lag_.misses_retries())
      notes_.insert("The broker's memory budget for counting retries is exhausted.");
  }

  void add_failures_in(const std::string& topic, const std::string& shown_topic) {
    const auto waiting = explainer_.lag_.waiting_retries(lookup_, group_, topic);
    if (!waiting) notes_.insert("The broker is still counting the messages that wait for a retry.");
    const state::StateMachine& state = context_.storage.state();
    const auto* const config = state.topics().find(topic);
    const bool has_lites = config != nullptr && config->has_lites();
    const bool pops = state.pops().tree().queues(group_, topic) != nullptr;
    if (!protocol::is_retry_topic(topic)) {
      const DeliveryOutcomes recent = explainer_.progress_.recent_outcomes(group_, topic);
      const FailureRate rate = failure_rate(topic, has_lites ? 0 : waiting.value_or(0), recent);
      if (is_failing(rate)) {
        result_.reasons.push_back(
            {LagCause::kFailing, failure_text(rate, recent, pops), shown_topic});
        return;
      }
    }
    if (waiting.value_or(0) == 0) return;
    result_.reasons.push_back(
        {LagCause::kRetrying,
         pops || has_lites ? fmt::format("{} postponed for a retry or for more time", *waiting)
                           : fmt::format("{} waiting for a retry", *waiting),
         shown_topic});
  }

  // A push consumer fails a message by sending it back. A POP consumer postpones it or lets it time
  // out. It also postpones a message to keep working on it, so only a redelivery shows a failure.
  FailureRate failure_rate(const std::string& topic, std::int64_t waiting,
                           const DeliveryOutcomes& recent) {
    FailureRate rate{.unfinished = waiting, .dead = recent_dead_letters(topic, recent)};
    rate.failed = std::max(recent.sent_back, rate.dead);
    rate.delivered = std::max(recent.delivered, rate.failed);
    if (recent.sent_back > 0) rate.unfinished += std::exchange(due_retries_, 0);
    const auto* const windows = context_.storage.state().pops().tree().queues(group_, topic);
    if (windows == nullptr) return rate;
    const std::int64_t now_ms = context_.storage.store_time().passed_ms();
    for (const auto& [id, window] : *windows) {
      if (!window.attempt().empty()) result_.is_ordered = true;
      for (const auto& [offset, lease] : window.leases()) {
        if (waiting > 0 && waits_for_next_attempt(lease, now_ms)) --rate.unfinished;
        if (lease.returns > 0) ++rate.unfinished;
      }
    }
    // A few messages that always fail can make up most deliveries, so compare with the new ones.
    const std::int64_t acknowledged = std::max<std::int64_t>(recent.acknowledged, 0);
    if (2 * acknowledged > rate.delivered - recent.redelivered) return {};
    // A redelivery stands for itself and the delivery before, unless it is acknowledged.
    rate.failed = std::min(rate.failed + 2 * recent.redelivered, rate.delivered - acknowledged);
    return rate;
  }

  // An ordered push consumer retries by itself, and then sends the message to its retry topic.
  std::int64_t recent_dead_letters(const std::string& topic, const DeliveryOutcomes& recent) {
    if (online_ == nullptr || recent.dead + recent.dead_retries <= 0) return 0;
    const std::string dlq = protocol::dlq_topic(group_);
    const auto queue = queue_bounds(context_, dlq, 0);
    if (queue && letter_origins_.empty()) {
      for (QueueOffset end = queue->max; end > std::max(queue->min, queue->max - kLetterSamples);
           end = end - 1) {
        const auto copy = copy_at(QueuePlace{dlq, 0, end - 1});
        if (copy && context_.clock.wall_ms() - copy->store_ms > kRecentLetterMs) break;
        if (copy) letter_origins_.push_back(copy->origin);
      }
    }
    const std::int64_t own = std::ranges::count(letter_origins_, topic);
    if (own == 0) return 0;
    const std::int64_t sampled = std::min(recent.dead_retries, std::ssize(letter_origins_));
    if (sampled <= 0) return recent.dead;
    const auto newest = std::span(letter_origins_).first(static_cast<std::size_t>(sampled));
    return recent.dead + recent.dead_retries * std::ranges::count(newest, topic) / sampled;
  }

  std::string failure_text(const FailureRate& rate, const DeliveryOutcomes& recent,
                           bool pops) const {
    std::vector<std::string> parts;
    if (rate.unfinished > 0)
      parts.push_back(fmt::format("{} waiting for a retry", rate.unfinished));
    const DeliveryOutcomes retries =
        explainer_.progress_.recent_outcomes(group_, protocol::retry_topic(group_));
    if (pops) {
      parts.push_back(fmt::format("{} of the last {} deliveries were acknowledged",
                                  std::max<std::int64_t>(recent.acknowledged, 0), rate.delivered));
    } else if (retries.delivered == 0) {
      parts.push_back(
          fmt::format("{} of the last {} deliveries failed", rate.failed, rate.delivered));
    } else {
      parts.push_back(
          fmt::format("{} of the last {} first deliveries failed", rate.failed, rate.delivered));
      parts.push_back(
          fmt::format("{} of the group's last {} retries failed",
                      std::min(std::max(retries.sent_back, retries.dead), retries.delivered),
                      retries.delivered));
    }
    if (rate.dead > 0) parts.push_back(fmt::format("{} became dead letters", rate.dead));
    return fmt::format("{}", fmt::join(parts, "; "));
  }

  void add_dead_letters(const std::string& topic) {
    const auto queue = queue_bounds(context_, topic, 0);
    if (!queue || queue->min == queue->max) return;
    result_.reasons.push_back({LagCause::kDeadLetters,
                               fmt::format("{} in the dead-letter queue", queue->max - queue->min),
                               topic, -1, id_at({topic, 0, queue->max - 1})});
  }

  void add_subscribers() {
    std::map<MemberSubscriptions::Key, std::set<std::string>> ids;
    for (const auto& [id, channel] : online_->channels)
      ids[channel.subscriptions_key].insert(channel.client_id);
    std::size_t bytes = 0, members = 0;
    for (const auto& [key, variant] : online_->member_subscriptions.variants()) {
      bytes += variant.bytes;
      for (const std::string& id : ids[key]) bytes += id.size();
      if (bytes > kSubscriberBytesMax) {
        notes_.insert(fmt::format("Only the subscriptions of {} members are shown.", members));
        return;
      }
      members += ids[key].size();
      protocol::Subscribers& subscribers = result_.subscribers.emplace_back();
      subscribers.client_ids.assign(ids[key].begin(), ids[key].end());
      for (const auto& subscription : variant.filters) {
        if (may_see(subscription.first)) subscribers.filters.insert(subscription);
      }
    }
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
    if (tested == 0) {
      if (filter.needs_properties() && bytes_read_ > kLookupBytesMax)
        notes_.insert("Not all filters were tested, because the messages are too large.");
      return;
    }
    const auto copy = copy_at(newest);
    const auto why = copy ? explainer_.mismatch(group_, topic, copy->properties) : std::nullopt;
    result_.reasons.push_back(
        {LagCause::kFilterMatchesNothing,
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

  std::optional<MessageCopy> copy_at(const QueuePlace& place) {
    const auto found = message_at(context_, lookup_, place.queue, place.queue_id, place.offset);
    return found ? copy_at(found->position) : std::nullopt;
  }

  std::string id_at(const QueuePlace& place) {
    const auto copy = copy_at(place);
    return copy && may_see(copy->origin) ? copy->id : "";
  }

  const GroupExplainer& explainer_;
  MessagingContext& context_;
  LogLookup& lookup_;
  const std::string& group_;
  const TopicCheck& may_;
  const ConsumerGroup* const online_;
  protocol::GroupExplanation result_;
  std::set<std::string> notes_;
  std::vector<std::string> hidden_;          // the topics that the user may not see
  std::vector<std::string> letter_origins_;  // of the newest dead letters, newest first
  std::int64_t due_retries_ = 0;  // the lag in retry topics, until a topic has claimed it
  std::size_t queue_reasons_ = 0, bytes_read_ = 0;
};

protocol::GroupExplanation GroupExplainer::explain(LogLookup& lookup, const std::string& group,
                                                   const TopicCheck& may) const {
  return Survey(*this, lookup, group, may).run();
}

}  // namespace gantry::broker
