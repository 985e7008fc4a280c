// SPDX-License-Identifier: Apache-2.0
// The part of GroupExplainer that is about one message. lag_reasons.cc has the rest.
#include "broker/messaging/trace/group_explainer.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/messaging/queue/lite_rules.h"
#include "broker/messaging/queue/named_queue.h"
#include "protocol/queue_names.h"

namespace gantry::broker {

using protocol::MessageState;
using protocol::TraceState;

std::set<std::string> GroupExplainer::groups_of(const std::string& queue) const {
  const state::StateMachine& state = context_.storage.state();
  std::set<std::string> groups;
  for (std::string& group : context_.storage.offsets().groups_of(queue))
    groups.insert(std::move(group));
  for (const auto& [group, online] : clients_.all_consumers()) {
    if (online.subscription(queue) != nullptr) groups.insert(group);
  }
  for (const auto& [group, known] : state.subscriptions().all()) {
    if (known.find(queue) != nullptr) groups.insert(group);
  }
  // A group that is bound to a topic reads its lite topics, and not the topic itself.
  const auto lite = protocol::split_lite_queue(queue);
  const auto* const topic = state.topics().find(lite ? lite->topic : queue);
  if (topic != nullptr && topic->has_lites()) {
    for (const auto& group : state.groups().all()) {
      if (lite_topic_of(*group) != topic->topic_name) continue;
      if (lite) {
        groups.insert(group->group_name);
      } else {
        groups.erase(group->group_name);
      }
    }
  }
  groups.erase(std::string(protocol::kToolsGroup));
  return groups;
}

MessageFilter GroupExplainer::filter_of(const std::string& topic, const FilterText& text) const {
  PullRequest pull;
  pull.topic = topic;
  pull.sys_flag = PullRequest::kFlagSubscription;
  pull.subscription = text.expression;
  pull.expression_type = text.type;
  return rules_.filter_for(pull).value_or(MessageFilter());
}

std::optional<std::string> GroupExplainer::mismatch(const std::string& group,
                                                    const std::string& queue,
                                                    std::string_view properties) const {
  return rejection(queue, lag_.filters().find(group, queue), properties);
}

std::optional<std::string> GroupExplainer::rejection(const std::string& queue,
                                                     const FilterText& text,
                                                     std::string_view properties) const {
  if (matches_everything(text.expression)) return std::nullopt;
  if (text.type == protocol::kExpressionTypeSql92) {
    FilterBudget budget = FilterBudget::for_request();
    if (filter_of(queue, text).matches_properties(properties, budget)) return std::nullopt;
    return fmt::format("the properties do not match '{}'", excerpt(text.expression));
  }
  const auto data = protocol::build_subscription(queue, text.expression, text.type);
  const auto tag = protocol::find_property(properties, protocol::property::kTags).value_or("");
  if (!data || data->tags_set.empty() || data->tags_set.contains(tag)) return std::nullopt;
  return fmt::format("tag '{}' is not in '{}'", excerpt(tag), excerpt(text.expression));
}

std::optional<TraceState> GroupExplainer::conflict(const std::string& group,
                                                   const std::string& queue,
                                                   std::string_view properties,
                                                   const Handling& handling) const {
  using enum Handling::Step;
  constexpr std::int64_t kRowErrorMs = 200;
  const ConsumerGroup* const online = clients_.consumers(group);
  if (online == nullptr) return std::nullopt;
  const MemberSubscriptions& members = online->member_subscriptions;
  const bool is_recorded = handling.step == kSkipped || handling.step == kDelivered;
  const std::int64_t latest_ms = handling.time_ms + kRowErrorMs;
  const bool is_current =
      members.differ() && (!is_recorded || latest_ms >= members.differ_since_ms());
  const auto& former = members.former();
  const bool is_former = former && handling.step != kPending && latest_ms >= former->since_ms &&
                         handling.time_ms <= former->until_ms;
  if (!is_current && !is_former) {
    // The broker leaves the check of tags to a client whose subscription is newer than its own.
    const bool had_one_filter =
        !members.differ() && (!former || handling.time_ms > former->until_ms);
    const FilterText filter = lag_.filters().find(group, queue);
    if (handling.step != kDelivered || !had_one_filter ||
        filter.type == protocol::kExpressionTypeSql92)
      return std::nullopt;
    return rejection(queue, filter, properties).transform([](const std::string& why) {
      return TraceState{MessageState::kCommitted, "the client may have dropped it; " + why};
    });
  }
  std::vector<Faction> factions = factions_of(*online, queue, is_former);
  if (factions.size() < 2) return std::nullopt;
  for (Faction& one : factions) {
    one.accepts = one.filter != nullptr &&
                  !rejection(queue, {one.filter->type, one.filter->expression}, properties);
  }
  const bool owns_queues = online->consume_type != protocol::ConsumeType::kPop &&
                           online->message_model == protocol::MessageModel::kClustering;
  const Loss loss = loss_of(factions, handling, owns_queues);
  if (loss == Loss::kNone) return std::nullopt;
  return TraceState{MessageState::kSubscriptionsDiffer,
                    fmt::format("{}; {}",
                                loss == Loss::kCertain    ? "it was dropped"
                                : loss == Loss::kPossible ? "it may have been dropped"
                                                          : "it may be dropped or left waiting",
                                factions_text(factions))};
}

std::optional<TraceState> GroupExplainer::obstacle(const std::string& group,
                                                   const std::string& queue) const {
  const state::StateMachine& state = context_.storage.state();
  const auto* const config = state.groups().find(group);
  const auto lite = protocol::split_lite_queue(queue);
  const std::string_view topic_name = lite ? lite->topic : queue;
  const auto* const topic = state.topics().find(topic_name);
  if (config != nullptr && !config->consume_enable)
    return TraceState{MessageState::kDisabled, "consumption is disabled for the group"};
  if (!may_read(context_, group, topic_name))
    return TraceState{MessageState::kDisabled, "the group is forbidden to read the topic"};
  if ((context_.config.broker_permission & protocol::kPermRead) == 0)
    return TraceState{MessageState::kDisabled, "the broker is not readable"};
  if (topic != nullptr && (topic->perm & protocol::kPermRead) == 0)
    return TraceState{MessageState::kDisabled, "the topic is not readable"};
  if (!context_.config.enable_property_filter &&
      lag_.filters().find(group, queue).type == protocol::kExpressionTypeSql92) {
    return TraceState{MessageState::kDisabled,
                      "the group's SQL92 filter needs enablePropertyFilter"};
  }
  if (const std::string_view quota = quota_.throttling_of(group); !quota.empty())
    return TraceState{MessageState::kThrottled, fmt::format("held by the quota of {}", quota)};
  if (lite && config != nullptr && !has_all_lites(*config)) {
    const auto subscribers = state.lite_subscriptions().of_queue(queue);
    if (std::ranges::any_of(subscribers, [&](const auto& one) { return one.group == group; }))
      return std::nullopt;
    return TraceState{MessageState::kNoConsumer, "no consumer subscribes to the lite topic"};
  }
  if (clients_.consumers(group) == nullptr)
    return TraceState{MessageState::kNoConsumer, "no consumer online"};
  if (lag_.has_left(group, topic_name))
    return TraceState{MessageState::kNoConsumer,
                      "the online consumers do not subscribe to the topic"};
  return std::nullopt;
}

bool GroupExplainer::is_ordered(const state::QueueKey& of) const {
  const state::StateMachine& state = context_.storage.state();
  const auto* const window = state.pops().find(of.group, of.topic, of.queue_id);
  if (window == nullptr) return locks_.any_held(of.group);
  const auto* const config = state.groups().find(of.group);
  return protocol::is_lite_queue(of.topic) || !window->attempt().empty() ||
         (config != nullptr && config->consume_message_orderly);
}

bool GroupExplainer::is_held(const std::string& group, const QueuePlace& place) const {
  const auto& [queue, id, offset] = place;
  if (const auto* const window = context_.storage.state().pops().find(group, queue, id))
    return window->find(offset) != nullptr;
  const state::OffsetManager& offsets = context_.storage.offsets();
  return offsets.query_pull_offset(group, queue, id) > offset &&
         !offsets.has_pending_reset(group, queue, id);
}

std::optional<TraceState> GroupExplainer::state_of(const std::string& group,
                                                   const QueuePlace& place,
                                                   std::string_view properties) const {
  const auto& [queue, id, offset] = place;
  const state::QueueKey of{group, queue, id};
  const state::OffsetManager& offsets = context_.storage.offsets();
  const auto* const window = context_.storage.state().pops().find(group, queue, id);
  const auto* const lease = window == nullptr ? nullptr : window->find(offset);
  const auto stored = offsets.query(group, queue, id);
  const bool broadcasts = lag_.broadcasts(group);
  if (lease != nullptr) {
    const std::int64_t left_ms = lease->visible_ms - context_.storage.store_time().passed_ms();
    if (left_ms <= 0)
      return obstacle(group, queue)
          .value_or(TraceState{MessageState::kWaiting, "due for redelivery"});
    return TraceState{MessageState::kInFlight,
                      "not acknowledged; visible again in " + duration_text(left_ms)};
  }
  if (!broadcasts && (stored > offset || (window != nullptr && window->next() > offset)))
    return std::nullopt;
  if (auto state = conflict(group, queue, properties, {})) return state;
  if (auto why = mismatch(group, queue, properties))
    return TraceState{MessageState::kFilteredOut, *std::move(why)};
  if (broadcasts)
    return TraceState{MessageState::kBroadcast, "its consumers keep their own offsets"};
  const auto named = resolve_queue(context_, queue);
  if (!named || id >= named->config.read_queue_nums)
    return TraceState{MessageState::kDisabled, "the queue is not readable"};
  const QueueOffset first = lag_.first_unconsumed(of, named->bounds(id));
  if (first > offset)
    return TraceState{MessageState::kSkipped, "the group starts after this message"};

  const std::int64_t count = offset - (window == nullptr ? first : window->next());
  const std::string ahead = fmt::format("{} message{} ahead", count, count == 1 ? "" : "s");
  const bool is_pulled = is_held(group, place);
  if (auto state = obstacle(group, queue);
      state && !(is_pulled && state->state == MessageState::kThrottled)) {
    state->detail = fmt::format("{}; {}", ahead, state->detail);
    return state;
  }
  if (first < offset && is_ordered(of)) {
    return TraceState{MessageState::kBlocked,
                      fmt::format("behind the ordered message at offset {}", first.v)};
  }
  if (is_pulled) {
    return TraceState{MessageState::kInFlight,
                      fmt::format("pulled, but the committed offset is {}", first.v)};
  }
  return TraceState{MessageState::kWaiting, ahead};
}

}  // namespace gantry::broker
