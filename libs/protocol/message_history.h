// SPDX-License-Identifier: Apache-2.0
// Codes 290014 and 290016: what happened to a message, and why a consumer group lags.
// docs/guide/trace.md lists the events, states and reasons.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace gantry::protocol {

// A query of the trace topic with this field gets only the traces that clients wrote.
inline constexpr std::string_view kStoredTracesOnly = "gantryStoredOnly";

struct TraceHeader {
  static constexpr std::size_t kKeyBytesMax = 1024;

  std::string_view key;            // a message id, an offset message id or a key
  std::string_view topic;          // if empty, all topics
  std::string_view group;          // if empty, all groups
  std::int64_t below = INT64_MAX;  // MessageTraces::next of the previous page

  static void fields(auto& f, auto& t) {
    f.must("key", t.key);
    f.may("topic", t.topic);
    f.may("consumerGroup", t.group);
    f.may("below", t.below);
  }
};

// These three are sent as their names. A name that a later release has added reads as kUnknown.
enum class EventKind : std::uint8_t {
  kUnknown,
  kStored,
  kDelayed,
  kRecalled,
  kPrepared,
  kTransactionCommitted,
  kDiscarded,
  kDelivered,
  kTimedOut,
  kFilteredOut,
  kAcknowledged,
  kCommitted,
  kPostponed,
  kReset,
  kFailed,
  kRetried,
  kResent,
  kDeadLettered,
  kGap,
  kLeaderChange,
};

enum class MessageState : std::uint8_t {
  kUnknown,
  kDelayed,
  kOpenTransaction,
  kRolledBack,
  kRecalled,
  kDiscarded,
  kFilteredOut,
  kSubscriptionsDiffer,
  kWaiting,
  kNoConsumer,
  kDisabled,
  kThrottled,
  kBlocked,
  kInFlight,
  kRetrying,
  kDeadLettered,
  kAcknowledged,
  kCommitted,
  kPassed,
  kSkipped,
  kBroadcast,
};

enum class LagCause : std::uint8_t {
  kUnknown,
  kSubscriptionsDiffer,
  kFailing,
  kStuck,
  kBlocked,
  kRetrying,
  kBacklog,
  kNoConsumer,
  kDisabled,
  kThrottled,
  kFilterMatchesNothing,
  kDeadLetters,
};

// Root causes also produce other causes, and are listed before them.
constexpr bool is_root_cause(LagCause cause) {
  return cause == LagCause::kSubscriptionsDiffer || cause == LagCause::kFailing;
}

// The name in responses and tables, such as "filtered out".
std::string_view name_of(EventKind kind);
std::string_view name_of(MessageState state);
std::string_view name_of(LagCause cause);

struct TraceEvent {
  std::int64_t time_ms = 0;
  EventKind event = EventKind::kUnknown;
  std::string detail{};
  std::string group{};
  std::string client{}, address{};  // either can be unknown
  std::int32_t attempt = 0;         // of a delivery, from 1
};

// Where a message is now. Without a group, the state applies to all groups.
struct TraceState {
  MessageState state = MessageState::kUnknown;
  std::string detail;
  std::string group{};
};

struct MessageTrace {
  std::string id, offset_id, topic, tag, keys;
  std::int64_t body_bytes = 0;
  std::vector<TraceEvent> events;  // oldest first
  std::vector<TraceState> states;
};

struct MessageTraces {
  std::vector<MessageTrace> messages;  // newest first
  std::vector<std::string> notes;
  bool is_incomplete = false;
  std::int64_t next = 0;  // 0 on the last page
  std::int64_t topics_searched = 0;
  std::int64_t oldest_ms = 0;  // the store time at which the searched log begins, or 0

  std::string to_json() const;
  static Result<MessageTraces> from_json(std::string_view body);
};

struct ExplainGroupHeader {
  std::string_view group;

  static void fields(auto& f, auto& t) { f.must("consumerGroup", t.group); }
};

struct LagReason {
  LagCause reason = LagCause::kUnknown;
  std::string detail;
  std::string topic{};
  std::int32_t queue = -1;   // -1 for all queues
  std::string message_id{};  // a message that shows the problem
};

struct TopicFilter {
  std::string type, expression;
};

using TopicFilters = std::map<std::string, TopicFilter, std::less<>>;  // by topic

// The online members of a group that have the same subscriptions.
struct Subscribers {
  std::vector<std::string> client_ids;
  TopicFilters filters;
};

struct GroupExplanation {
  std::vector<LagReason> reasons;
  TopicFilters filters;
  std::int64_t oldest_waiting_ms = 0;  // a store time, or 0 without lag
  std::vector<Subscribers> subscribers{};
  std::vector<std::string> notes{};  // why reasons can be missing, as sentences for the user
  bool is_ordered = false;

  std::string to_json() const;
  static Result<GroupExplanation> from_json(std::string_view body);
};

}  // namespace gantry::protocol
