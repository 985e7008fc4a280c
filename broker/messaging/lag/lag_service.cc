// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/lag/lag_service.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "broker/common/memory_budgets.h"
#include "broker/common/recent_table.h"
#include "broker/common/retry_topics.h"
#include "broker/messaging/queue/lite_rules.h"
#include "broker/messaging/queue/named_queue.h"
#include "broker/messaging/queue/queue_bounds.h"
#include "protocol/group_topics.h"
#include "protocol/topic_placement.h"
#include "runtime/process_limits.h"

namespace gantry::broker {
namespace {

constexpr std::chrono::milliseconds kResumeDelay{25};
// At most this many lag requests wait while unconsumed messages are counted in the background.
// Further requests get an estimate at once.
constexpr std::size_t kDeferredMax = 64;
// Counting a group's lag in lite topics can be slow. A slow count is reused for kLiteReuseFactor
// times as long as it took, and for at least kLiteReuseMinUs.
constexpr std::int64_t kLiteReuseMinUs = 1'000'000, kLiteReuseFactor = 10;
constexpr std::string_view kBenchGroupPrefix = "GANTRY_BENCH_";  // the groups of `gantry bench`
constexpr std::int64_t kWatchExpiryUs = 600'000'000;

std::string_view bound_topic_of(const MessagingContext& context, std::string_view group) {
  const auto* const config = context.storage.state().groups().find(group);
  return config == nullptr ? std::string_view() : lite_topic_of(*config);
}

// Lag in lite topics counts toward queue 0. `tally` is null while that lag is unknown.
std::vector<QueueLag> lag_of_lites(const NamedQueue& parent, const LiteTally* tally) {
  std::vector<QueueLag> queues(static_cast<std::size_t>(parent.config.read_queue_nums));
  queues.front() = tally == nullptr ? QueueLag{.ready = 1, .is_estimate = true}
                                    : QueueLag{.inflight = tally->inflight, .ready = tally->ready};
  return queues;
}

// If a light message queue has messages of several topics, a purge, expiry or deletion of one
// leaves gaps that only a scan finds. Returns a number that changes with each of these events, or
// nullopt for a queue that cannot have such gaps.
std::optional<std::int64_t> removals_in(const MessagingContext& context, std::string_view topic) {
  if (!is_light_queue(context, topic)) return std::nullopt;
  const state::StateMachine& state = context.storage.state();
  const state::LiteTopic* const queue = state.lites().find_queue(topic);
  if (queue == nullptr) return std::nullopt;
  const state::SourceTopics sources = queue->sources();
  if (sources.is_known() && sources.hashes()[1] == 0) return std::nullopt;
  std::uint64_t key = 0;
  for (const protocol::TopicConfig* const config : state.topics().all()) {
    if (!sources.is_known() || sources.contains(state::SourceTopics::hash(config->topic_name)))
      key = hashed_key(key, state.topics().retained_from(config->topic_name).v + 1);
  }
  return static_cast<std::int64_t>(key);
}

// Returns the group's POP state for the queue. Returns null if the group has not popped, or if a
// tool or a pull consumer has changed the group's offset since the last pop.
const state::PopWindow* window_of(const MessagingContext& context, const state::QueueKey& of) {
  const auto& [group, topic, id] = of;
  const state::PopWindow* const window = context.storage.state().pops().find(group, topic, id);
  const bool is_current =
      window != nullptr && window->begin() == context.storage.offsets().query(group, topic, id);
  return is_current ? window : nullptr;
}

// Returns the group's lag from the offset `from` on. `count_from` counts the messages from an
// offset to the queue's end.
QueueLag lag_from(const MessagingContext& context, const state::QueueKey& of, QueueOffset from,
                  const auto& count_from) {
  if (const state::PopWindow* const window = window_of(context, of)) {
    const MatchSpans::Count ready = count_from(std::max(from, window->next()));
    // The leases of removed messages end a little later.
    const state::PopWindow::Lease* const oldest = window->leases().upper_bound(from - 1);
    const std::int64_t inflight = window->leases().end() - oldest;
    return {.inflight = inflight,
            .ready = ready.messages,
            .is_estimate = ready.is_estimate,
            .oldest_unacknowledged = inflight == 0 ? ready.first : oldest->first,
            .oldest_undelivered = ready.first};
  }
  const auto& [group, topic, id] = of;
  const state::OffsetManager& offsets = context.storage.offsets();
  const QueueOffset pulled = offsets.has_pending_reset(group, topic, id)
                                 ? from
                                 : offsets.query_pull_offset(group, topic, id).value_or(from);
  const MatchSpans::Count all = count_from(from), ready = count_from(std::max(from, pulled));
  return {.inflight = all.messages - ready.messages,
          .ready = ready.messages,
          .is_estimate = all.is_estimate,
          .oldest_unacknowledged = all.first,
          .oldest_undelivered = ready.first};
}

QueueLag unfiltered_lag_from(const MessagingContext& context, const state::QueueKey& of,
                             QueueOffset from, QueueOffset end) {
  return lag_from(context, of, from, [end](QueueOffset offset) {
    return offset < end ? MatchSpans::Count{end - offset, offset} : MatchSpans::Count();
  });
}

// Whether all clients of the group subscribe to the same topics. They may not
// during a deployment, or if one of them has not told its subscriptions.
bool agree_on_topics(const ConsumerGroup& group) {
  return std::ranges::all_of(group.channels, [&](const auto& entry) {
    return entry.second.topics_hash == group.channels.begin()->second.topics_hash;
  });
}

bool has_stored_messages(const MessagingContext& context, std::string_view topic) {
  const auto named = resolve_queue(context, topic);
  for (std::int32_t id = 0; named && id < named->config.read_queue_nums; ++id) {
    const auto queue = queue_bounds(context, topic, id);
    if (queue && queue->max > queue->min) return true;
  }
  return false;
}

}  // namespace

LagService::LagService(MessagingContext& context, const ClientManager& clients,
                       const ConsumerOffsets& offsets, LiteLags& lite_lags)
    : context_(context),
      clients_(clients),
      offsets_(offsets),
      lite_lags_(lite_lags),
      filters_(context, clients, lag_bytes(runtime::process_limits().memory_bytes)),
      matches_(context, lag_bytes(runtime::process_limits().memory_bytes)),
      retries_(context, lag_bytes(runtime::process_limits().memory_bytes)) {}

bool LagService::broadcasts(std::string_view group) const {
  using enum protocol::MessageModel;
  if (const ConsumerGroup* const online = clients_.consumers(group)) {
    return online->message_model == kBroadcasting;
  }
  const auto* const replicated = context_.storage.state().subscriptions().find(group);
  return replicated != nullptr && replicated->message_model == kBroadcasting &&
         context_.storage.state().pops().tree().topics(group) == nullptr;
}

bool LagService::has_left(std::string_view group, std::string_view topic) const {
  const ConsumerGroup* const online = clients_.consumers(group);
  return online != nullptr && !online->subscriptions.empty() &&
         online->subscription(topic) == nullptr && !protocol::is_retry_topic(topic) &&
         topic != bound_topic_of(context_, group) && agree_on_topics(*online);
}

bool LagService::has_given_up(std::string_view group, std::string_view topic) const {
  const auto* const replicated = context_.storage.proposals().find_subscriptions(group);
  return has_left(group, topic) && (replicated == nullptr || replicated->find(topic) == nullptr);
}

bool LagService::consumes(std::string_view group, std::string_view topic) const {
  const ConsumerGroup* const online = clients_.consumers(group);
  const auto* const replicated = context_.storage.state().subscriptions().find(group);
  const GroupTopicStats* const stats = context_.stats.find_group_topic(topic, group);
  return protocol::is_retry_topic(topic) || topic == bound_topic_of(context_, group) ||
         (online != nullptr && online->subscription(topic) != nullptr) ||
         (replicated != nullptr && replicated->find(topic) != nullptr) ||
         (stats != nullptr && stats->get_rpcs > 0) ||
         !context_.storage.offsets().queues(group, topic).empty();
}

bool LagService::consumes_lites(const NamedQueue& topic, std::string_view group) {
  return topic.config.has_lites() && topic.name == bound_topic_of(topic.context, group);
}

GroupReading LagService::reading_of(std::string_view group) const {
  const bool exists = context_.storage.proposals().find_group(group) != nullptr ||
                      protocol::has_light_prefix(group);
  const bool is_tool = state::is_initial_group(group) || state::is_system_group(group) ||
                       group.starts_with(kBenchGroupPrefix);
  if (!exists || is_tool) return GroupReading::kNothing;
  return broadcasts(group) ? GroupReading::kOwnOffsets : GroupReading::kOffsets;
}

std::vector<std::string> LagService::subscribed_topics(std::string_view group) const {
  std::vector<std::string> topics{std::string(bound_topic_of(context_, group))};
  if (const ConsumerGroup* const online = clients_.consumers(group)) {
    for (const auto& [topic, subscription] : online->subscriptions) topics.push_back(topic);
  }
  if (const auto* const replicated = context_.storage.state().subscriptions().find(group)) {
    for (const auto& [topic, subscription] : replicated->topics) topics.push_back(topic);
  }
  if (std::string retries = protocol::retry_topic(group); has_stored_messages(context_, retries))
    topics.push_back(std::move(retries));
  return topics;
}

std::vector<std::string> LagService::queues_through(std::string_view group,
                                                    std::string_view topic) const {
  // Lite topics are not listed, because their lag is reported under their parent topic.
  const auto queue = resolve_queue(context_, topic);
  if (!queue || queue->kind == QueueKind::kLiteTopic || has_given_up(group, topic)) return {};
  std::vector<std::string> names = pop_retry_topics(context_.storage.proposals(), group, topic);
  std::erase_if(names,
                [&](const auto& retries) { return !has_stored_messages(context_, retries); });
  names.emplace_back(topic);
  return names;
}

std::vector<std::string> LagService::topics_of(const std::string& group) const {
  std::set<std::string> topics;
  for (const auto& named :
       {context_.storage.offsets().topics_of(group), subscribed_topics(group)}) {
    for (const std::string& topic : named) {
      if (!has_left(group, topic)) topics.insert_range(queues_through(group, topic));
    }
  }
  return {topics.begin(), topics.end()};
}

std::optional<QueueOffset> LagService::first_to_read(const state::QueueKey& of,
                                                     const NamedQueue& topic,
                                                     const QueueBounds& queue) const {
  const auto& [group, name, id] = of;
  const state::OffsetManager& offsets = context_.storage.offsets();
  if (broadcasts(group)) {
    // Only the latest pull of any of its consumers is known.
    const auto pulled = offsets.query_pull_offset(group, name, id);
    const bool is_known = pulled && clients_.consumers(group) != nullptr;
    return is_known ? std::clamp(*pulled, queue.min, queue.max) : queue.min;
  }
  const bool is_readable =
      id < topic.config.read_queue_nums && (topic.config.perm & protocol::kPermRead) != 0;
  if (!is_readable && !offsets.query(group, name, id)) return std::nullopt;
  return first_unconsumed(of, queue);
}

bool LagService::has_backlog(std::string_view group, std::string_view topic) const {
  if (reading_of(group) != GroupReading::kOffsets) return false;
  for (const std::string& name : queues_through(group, topic)) {
    const auto named = resolve_queue(context_, name);
    if (!named) continue;
    for (const std::int32_t id :
         named->is_linked() ? std::vector{0} : context_.storage.queues().queue_ids(name)) {
      const QueueBounds queue = named->bounds(id);
      if (first_to_read({std::string(group), name, id}, *named, queue).value_or(queue.max) <
          queue.max)
        return true;
    }
  }
  return false;
}

QueueOffset LagService::first_unconsumed(const state::QueueKey& of,
                                         const QueueBounds& queue) const {
  const auto& [group, topic, id] = of;
  auto offset = context_.storage.offsets().query(group, topic, id);
  if (!offset && !first_message_in_memory(context_, topic, id)) {
    offset = offsets_.begin_of_new_group(group, topic, id).value_or(std::nullopt);
  }
  return std::clamp(offset.value_or(queue.min), queue.min, queue.max);
}

std::vector<QueueLag> LagService::unfiltered_lag(const std::string& group,
                                                 const std::string& topic) {
  const auto named = resolve_queue(context_, topic);
  if (!named || named->config.read_queue_nums <= 0) return {};
  if (consumes_lites(*named, group)) {
    const LiteCount& count = count_lites(group, topic);
    return lag_of_lites(*named, count.is_known ? &count.all : nullptr);
  }
  std::vector<QueueLag> queues;
  for (std::int32_t id = 0; id < named->config.read_queue_nums; ++id) {
    const QueueBounds queue = named->bounds(id);
    const QueueOffset from = context_.storage.offsets().query(group, topic, id).value_or(queue.min);
    queues.push_back(
        unfiltered_lag_from(context_, {group, topic, id}, std::max(from, queue.min), queue.max));
  }
  return queues;
}

std::vector<QueueLag> LagService::lag(LogLookup& lookup, const std::string& group,
                                      const std::string& topic) {
  const auto named = resolve_queue(context_, topic);
  if (!named || named->config.read_queue_nums <= 0) return {};
  if (broadcasts(group))
    return std::vector<QueueLag>(static_cast<std::size_t>(named->config.read_queue_nums));
  if (!consumes_lites(*named, group))
    return filtered_lag(&lookup, group, topic, named->config.read_queue_nums);
  const LiteCount& count = count_lites(group, topic);
  if (count.is_running) defer(lookup);
  return lag_of_lites(*named, count.is_known ? &count.own : nullptr);
}

TopicLoad LagService::load(const std::string& group, const std::string& topic,
                           bool ignores_filters) {
  TopicLoad load{.counters = counters_of(context_, topic, group)};
  const auto named = resolve_queue(context_, topic);
  if (!named || named->config.read_queue_nums <= 0 ||
      placement_of(named->config) == protocol::Placement::kRetired)
    return load;
  load.queues = named->config.read_queue_nums;
  if (consumes_lites(*named, group)) {
    const LiteCount& count = count_lites(group, topic);
    // Lite subscriptions end with their consumers, and the next ones may want any lite topic.
    const bool counts_all =
        ignores_filters || context_.storage.state().lite_subscriptions().of(group) == nullptr;
    LiteTally tally = counts_all ? count.all : count.own;
    if (count.is_known) load.counters = count.counters;
    if (!count.is_known && !count.is_running) tally = {.ready = 1, .lites = 1};
    load.inflight = tally.inflight;
    load.ready = tally.ready;
    load.lite_topics = tally.lites;
    return load;
  }
  // A group that last broadcast must be able to start again.
  for (const QueueLag& queue : ignores_filters || broadcasts(group)
                                   ? unfiltered_lag(group, topic)
                                   : filtered_lag(nullptr, group, topic, load.queues)) {
    load.inflight += queue.inflight;
    load.ready += queue.ready;
  }
  return load;
}

std::vector<QueueLag> LagService::filtered_lag(LogLookup* lookup, const std::string& group,
                                               const std::string& topic, std::int32_t queue_count) {
  std::vector<QueueLag> queues(static_cast<std::size_t>(queue_count));
  FilterText filter = filters_.find(group, topic);
  const bool matches_all = matches_everything(filter.expression);
  if (matches_all)
    filter = {std::string(protocol::kExpressionTypeTag), std::string(protocol::kSubscribeAll)};
  for (state::QueueKey of{group, topic, 0}; of.queue_id < queue_count; ++of.queue_id) {
    const auto queue = queue_bounds(context_, topic, of.queue_id);
    if (!queue) continue;
    const QueueOffset from = first_unconsumed(of, *queue);
    QueueLag& lag = queues[static_cast<std::size_t>(of.queue_id)];
    lag = unfiltered_lag_from(context_, of, from, queue->max);
    if (from == queue->max) continue;
    const auto removals = removals_in(context_, topic);
    if (matches_all && !removals) continue;
    // Popped messages that await an ack are known to match, so the filter scan starts after them.
    const state::PopWindow* const window = window_of(context_, of);
    const MatchCounter::Scan* const scan = matches_.scan(
        of, {.filter = filter,
             .from = window == nullptr ? from : std::clamp(window->next(), from, queue->max),
             .to = queue->max,
             .removals = removals.value_or(0),
             .recounts = lookup != nullptr});
    lag.is_estimate = true;
    if (scan == nullptr) continue;
    if (lookup != nullptr && matches_.may_finish_soon(*scan)) defer(*lookup);
    const bool only_examined = lookup == nullptr && matches_.is_young(*scan);
    lag = lag_from(context_, of, from, [&](QueueOffset offset) {
      return only_examined ? scan->matches.count_from(offset) : scan->count_from(offset);
    });
  }
  return queues;
}

const LagService::LiteCount& LagService::count_lites(const std::string& group,
                                                     const std::string& topic) {
  LiteCount& count = lite_counts_[group];
  const std::int64_t began_us = context_.clock.steady_us();
  if (count.is_running || began_us < count.next_us) return count;
  count.is_running = true;
  lite_lags_.count(
      group, LiteScope::kOwn, 0,
      lifetime_.guard([this, &count, group, topic, began_us](const auto& counted) {
        const std::int64_t now_us = context_.clock.steady_us();
        if (counted)
          count = {counted->own, counted->all, counters_of(context_, topic, group), true};
        count.is_running = false;
        count.next_us = now_us + std::max(kLiteReuseMinUs, kLiteReuseFactor * (now_us - began_us));
      }));
  if (!count.is_running) count.next_us = 0;
  return count;
}

bool LagService::has_counted_retries(LogLookup& lookup) {
  if (retries_.catch_up()) return true;
  if (context_.storage.leading()) defer(lookup);
  return false;
}

std::optional<std::int64_t> LagService::waiting_retries(LogLookup& lookup, std::string_view group,
                                                        std::string_view topic) {
  if (!has_counted_retries(lookup)) return std::nullopt;
  return retries_.count(group, topic);
}

std::vector<std::string> LagService::topics_with_retries(LogLookup& lookup,
                                                         std::string_view group) {
  return has_counted_retries(lookup) ? retries_.topics_of(group) : std::vector<std::string>();
}

void LagService::defer(LogLookup& lookup) {
  if (deferred_.size() >= kDeferredMax) return;
  lookup.defer(lifetime_.guard([this](std::function<void()> resume) {
    deferred_.push_back(std::move(resume));
    if (!resume_timer_)
      resume_timer_ = context_.loop.after(kResumeDelay, [this] { resume_deferred(); });
  }));
}

void LagService::resume_deferred() {
  resume_timer_.reset();
  for (auto& resume : std::exchange(deferred_, {}))
    context_.loop.post(lifetime_.guard(std::move(resume)));
}

bool LagService::expire(WorkBudget& budget) {
  if (!matches_.expire(budget)) return false;
  context_.stats.forget_watched_before(context_.clock.steady_us() - kWatchExpiryUs);
  std::erase_if(lite_counts_, [this](const auto& entry) {
    return !entry.second.is_running && bound_topic_of(context_, entry.first).empty();
  });
  return true;
}

}  // namespace gantry::broker
