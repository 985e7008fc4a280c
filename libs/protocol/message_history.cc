// SPDX-License-Identifier: Apache-2.0
#include "protocol/message_history.h"

#include <algorithm>
#include <array>
#include <utility>

#include "protocol/body_codec.h"

namespace gantry::protocol {
namespace {

constexpr auto kEventNames =
    std::to_array<std::string_view>({"unknown",      "stored",       "delayed",
                                     "recalled",     "prepared",     "transaction committed",
                                     "discarded",    "delivered",    "timed out",
                                     "filtered out", "acknowledged", "committed",
                                     "postponed",    "reset",        "failed",
                                     "retried",      "resent",       "dead-lettered",
                                     "gap",          "leader change"});
static_assert(kEventNames.size() == std::to_underlying(EventKind::kLeaderChange) + 1);

constexpr auto kMessageStateNames = std::to_array<std::string_view>(
    {"unknown",      "delayed",     "open transaction", "rolled back",
     "recalled",     "discarded",   "filtered out",     "subscriptions differ",
     "waiting",      "no consumer", "disabled",         "throttled",
     "blocked",      "in flight",   "retrying",         "dead-lettered",
     "acknowledged", "committed",   "passed",           "skipped",
     "broadcast"});
static_assert(kMessageStateNames.size() == std::to_underlying(MessageState::kBroadcast) + 1);

constexpr auto kLagCauseNames = std::to_array<std::string_view>(
    {"unknown", "subscriptions differ", "failing", "stuck", "blocked", "retrying", "backlog",
     "no consumer", "disabled", "throttled", "filter matches nothing", "dead letters"});
static_assert(kLagCauseNames.size() == std::to_underlying(LagCause::kDeadLetters) + 1);

// Unlike the codec's own enumerations, this one accepts an unknown name.
template <class Enum>
void describe_named(auto& f, std::string_view key, Enum& value,
                    std::span<const std::string_view> names) {
  std::string name(name_of(value));
  f(key, name);
  if constexpr (!std::is_const_v<Enum>) {
    const auto found = std::ranges::find(names, name);
    value = found == names.end() ? Enum::kUnknown : static_cast<Enum>(found - names.begin());
  }
}

}  // namespace

std::string_view name_of(EventKind kind) { return kEventNames[std::to_underlying(kind)]; }
std::string_view name_of(MessageState state) {
  return kMessageStateNames[std::to_underlying(state)];
}
std::string_view name_of(LagCause cause) { return kLagCauseNames[std::to_underlying(cause)]; }

template <class F, Is<TraceEvent> T>
void describe(F& f, T& t) {
  f("address", t.address);
  f("attempt", t.attempt);
  f("client", t.client);
  f("detail", t.detail);
  describe_named(f, "event", t.event, kEventNames);
  f("group", t.group);
  f("timeMs", t.time_ms);
}

template <class F, Is<TraceState> T>
void describe(F& f, T& t) {
  f("detail", t.detail);
  f("group", t.group);
  describe_named(f, "state", t.state, kMessageStateNames);
}

template <class F, Is<MessageTrace> T>
void describe(F& f, T& t) {
  f("bodyBytes", t.body_bytes);
  f("events", t.events);
  f("id", t.id);
  f("keys", t.keys);
  f("offsetId", t.offset_id);
  f("states", t.states);
  f("tag", t.tag);
  f("topic", t.topic);
}

template <class F, Is<MessageTraces> T>
void describe(F& f, T& t) {
  f("incomplete", t.is_incomplete);
  f("messages", t.messages);
  f("next", t.next);
  f("notes", t.notes);
  f("oldestMs", t.oldest_ms);
  f("topicsSearched", t.topics_searched);
}

template <class F, Is<LagReason> T>
void describe(F& f, T& t) {
  f("detail", t.detail);
  f("messageId", t.message_id);
  f("queue", t.queue);
  describe_named(f, "reason", t.reason, kLagCauseNames);
  f("topic", t.topic);
}

template <class F, Is<TopicFilter> T>
void describe(F& f, T& t) {
  f("expression", t.expression);
  f("type", t.type);
}

template <class F, Is<Subscribers> T>
void describe(F& f, T& t) {
  f("clientIds", t.client_ids);
  f("filters", t.filters);
}

template <class F, Is<GroupExplanation> T>
void describe(F& f, T& t) {
  f("filters", t.filters);
  f("notes", t.notes);
  f("oldestWaitingMs", t.oldest_waiting_ms);
  f("ordered", t.is_ordered);
  f("reasons", t.reasons);
  f("subscribers", t.subscribers);
}

std::string MessageTraces::to_json() const { return encode_body(*this); }

Result<MessageTraces> MessageTraces::from_json(std::string_view body) {
  return decode_body<MessageTraces>("MessageTraces", body);
}

std::string GroupExplanation::to_json() const { return encode_body(*this); }

Result<GroupExplanation> GroupExplanation::from_json(std::string_view body) {
  return decode_body<GroupExplanation>("GroupExplanation", body);
}

}  // namespace gantry::protocol
