// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/trace/timeline.h"

#include <fmt/format.h>

#include <ranges>

#include "base/saturating.h"
#include "broker/messaging/queue/stored_record.h"
#include "protocol/queue_names.h"

namespace gantry::broker {
namespace {

using protocol::EventKind;
using protocol::MessageState;

class Timeline {
  using Kind = MessageCopy::Kind;
  using Event = protocol::TraceEvent;
  using State = protocol::TraceState;

 public:
  Timeline(const MessagingContext& context, const GroupExplainer& explainer,
           const TracedMessage& message)
      : context_(context), explainer_(explainer), message_(message) {}

  // Merges the copies and the rows. Their times come from different clocks, so log positions decide
  // the order, and times are then raised to agree with it.
  void add_events() {
    std::multimap<LogPosition, const TracedRow*> order;
    for (const auto& [position, copy] : message_.copies) order.emplace(position, nullptr);
    std::map<std::pair<std::string_view, LogPosition>, LogPosition> previous;  // by group and copy
    for (const TracedRow& row : message_.rows) {
      LogPosition& at = previous[{row.source.group, row.copy}];
      at = std::max(at, place_of(row));
      order.emplace(at, &row);
    }
    for (const auto& [position, row] : order) {
      const MessageCopy& copy = message_.copies.at(row == nullptr ? position : row->copy);
      if (row != nullptr) {
        add_row(std::max(row->row.time_ms, copy.store_ms), *row, copy);
      } else if (copy.is_retry_or_dead_letter()) {
        add_group_copy(copy);
      } else {
        add_own_copy(copy);
      }
    }
    std::map<std::string_view, std::int64_t> latest_ms;  // by group
    for (Event& event : trace.events) {
      std::int64_t& latest = latest_ms[event.group];
      event.time_ms = latest = std::max(latest, event.time_ms);
    }
    std::ranges::stable_sort(trace.events, {}, &Event::time_ms);
  }

  void add_states(bool is_complete) {
    if (own_ != nullptr && own_->kind != Kind::kQueued)
      trace.states.push_back(staged_state(is_complete));
    if (queued_ != nullptr && is_deleted(*queued_)) {
      trace.states.push_back({MessageState::kDiscarded, "the topic was deleted"});
      return;
    }
    for (const auto& [group, queue] : message_.readers) {
      auto state = group_state(group, queue);
      if (!state) continue;
      state->group = group;
      trace.states.push_back(*std::move(state));
    }
  }

  // A gap is irrelevant if it is much later than the recorded outcomes of all groups.
  void add_gaps(std::span<const HistoryGap> gaps) {
    constexpr std::int64_t kRelevantMs = 60'000;
    constexpr std::size_t kShownMax = 10;
    if (trace.events.empty()) return;
    const std::int64_t first_ms = trace.events.front().time_ms,
                       last_ms = trace.events.back().time_ms;
    std::size_t count = 0;
    for (const auto& [until_ms, event] : gaps) {
      if (until_ms <= first_ms || (is_settled_ && event.time_ms > last_ms + kRelevantMs)) continue;
      if (++count > kShownMax) continue;
      trace.events.push_back(event);
      trace.events.back().time_ms = std::max(event.time_ms, first_ms);
    }
    if (count > kShownMax) {
      trace.events.push_back({trace.events.back().time_ms, EventKind::kGap,
                              fmt::format("{} later gaps are not shown", count - kShownMax)});
    }
    std::ranges::stable_sort(trace.events, {}, &Event::time_ms);
  }

  protocol::MessageTrace trace;

 private:
  struct GroupProgress {
    const MessageCopy* copy = nullptr;            // its newest retry or dead letter
    std::string client, address;                  // of its latest delivery
    std::map<LogPosition, HistoryKind> last_row;  // by copy
    std::set<LogPosition> failed;                 // the copies that it has sent back
    LogPosition delivered{-1};                    // the copy of its latest delivery
    std::int64_t read_ms = 0;                     // when a copy was last delivered or filtered out
  };

  // Returns the position after which the row's event happened. A merged row has the log end of its
  // last response, which can follow the send-back of a message from its first response.
  LogPosition place_of(const TracedRow& traced) const {
    constexpr std::int64_t kClockErrorMs = 200;
    LogPosition end = traced.row.log_end;
    if (traced.row.kind != HistoryKind::kDelivered) return end - 1;
    for (auto it = message_.copies.upper_bound(traced.copy); it != message_.copies.end(); ++it) {
      if (traced.row.time_ms <= it->second.store_ms + kClockErrorMs) end = std::min(end, it->first);
    }
    return end - 1;
  }

  bool is_deleted(const MessageCopy& copy) const {
    const state::TopicTable& topics = context_.storage.state().topics();
    return topics.find(copy.destination) == nullptr ||
           copy.position < topics.begin(copy.destination);
  }

  void add_own_copy(const MessageCopy& copy) {
    const MessageCopy* const before = std::exchange(own_, &copy);
    // Retention moves a pending message to the end of the log, which is not an event.
    if (copy.send_order != copy.position && message_.copies.contains(copy.send_order)) return;
    if (before != nullptr && copy.kind != Kind::kQueued && copy.kind == before->kind &&
        copy.due_ms == before->due_ms)
      return;
    Event event{copy.store_ms, EventKind::kStored};
    // If retention has moved a pending message, only the producer's time tells when it was sent.
    const bool may_have_moved = before == nullptr && copy.kind != Kind::kQueued &&
                                copy.kind != Kind::kDiscarded && copy.born_ms > 0 &&
                                copy.born_ms < copy.store_ms - 3000 &&
                                context_.storage.state().trim_position().v > 0;
    if (may_have_moved) event.time_ms = copy.born_ms;
    if (before == nullptr || before->kind == Kind::kQueued) event.address = copy.born_host;
    switch (copy.kind) {
      case Kind::kQueued:
        queued_ = &copy;
        if (copy.is_of_transaction) event.event = EventKind::kTransactionCommitted;
        event.detail = fmt::format("{}, queue {}, offset {}", context_.config.broker_name,
                                   copy.places.front().queue_id, copy.places.front().offset.v);
        break;
      case Kind::kDelayed:
        event.event = EventKind::kDelayed;
        event.detail = "due in " + duration_text(copy.due_ms - event.time_ms);
        break;
      case Kind::kRecall:
        event.event = EventKind::kRecalled;
        break;
      case Kind::kHalf:
        event.event = EventKind::kPrepared;
        break;
      case Kind::kDiscarded:
        event.event = EventKind::kDiscarded;
        break;
    }
    trace.events.push_back(std::move(event));
  }

  void add_group_copy(const MessageCopy& copy) {
    const auto owner = message_.owners.find(copy.destination);
    if (owner == message_.owners.end()) return;
    GroupProgress& group = groups_[owner->second];
    const MessageCopy* const before = std::exchange(group.copy, &copy);
    Event event{copy.store_ms, EventKind::kFailed, {}, owner->second, group.client, group.address};
    if (protocol::is_dlq_topic(copy.destination)) {
      event.event = EventKind::kDeadLettered;
      if (!copy.places.empty())
        event.detail = fmt::format("{}, offset {}", copy.destination, copy.places.front().offset.v);
    } else if (copy.kind != Kind::kQueued) {
      if (before != nullptr && before->kind != Kind::kQueued && before->retries == copy.retries)
        return;
      event.detail = "retry in " + duration_text(copy.due_ms - copy.store_ms);
    } else {
      trace.events.push_back({copy.store_ms,
                              copy.retries == 0 ? EventKind::kResent : EventKind::kRetried,
                              {},
                              owner->second});
      return;
    }
    group.failed.insert(group.delivered);
    trace.events.push_back(std::move(event));
  }

  void add_row(std::int64_t time_ms, const TracedRow& traced, const MessageCopy& copy) {
    using enum HistoryKind;
    const auto& [row, source, position] = traced;
    GroupProgress& group = groups_[source.group];
    const auto known = group.last_row.find(position);
    const HistoryKind last = known == group.last_row.end() ? kDropped : known->second;
    Event event{time_ms, {}, {}, source.group, group.client, group.address};
    switch (row.kind) {
      case kDelivered: {
        if (last == kDelivered && row.value > 0) {
          event.event = EventKind::kTimedOut;
          trace.events.push_back(event);
        }
        const std::size_t space = source.client.find(' ');
        event.address = group.address = source.client.substr(0, space);
        event.client = group.client =
            space == std::string::npos ? "" : source.client.substr(space + 1);
        event.event = EventKind::kDelivered;
        event.attempt = static_cast<std::int32_t>(std::min<std::int64_t>(
            saturating_add(row.value, std::int64_t{copy.retries} + 1), INT32_MAX));
        event.detail = fmt::format("attempt {}", event.attempt);
        group.delivered = position;
        group.read_ms = time_ms;
        group.failed.erase(position);
        break;
      }
      case kSkipped:
        if (last == kSkipped) return;
        group.read_ms = time_ms;
        event = {time_ms, EventKind::kFilteredOut,
                 explainer_.mismatch(source.group, source.topic, copy.properties)
                     .value_or("by an earlier filter"),
                 source.group};
        break;
      case kAcknowledged:
      case kCommitted:
        // The offset also passes messages that were filtered out, sent back or never read.
        if (last == row.kind || group.failed.contains(position) ||
            (row.kind == kCommitted && last != kDelivered))
          return;
        event.event = row.kind == kCommitted ? EventKind::kCommitted : EventKind::kAcknowledged;
        break;
      case kPostponed:
        event.event = EventKind::kPostponed;
        event.detail = "visible again in " + duration_text(row.value);
        break;
      default:
        event = {time_ms, EventKind::kReset, fmt::format("to offset {}", row.value), source.group};
    }
    group.last_row[position] = row.kind;
    trace.events.push_back(std::move(event));
  }

  bool is_recalled(const MessageCopy& copy) const {
    return copy.kind == Kind::kRecall ||
           std::ranges::any_of(message_.copies, [&](const auto& entry) {
             const MessageCopy& recall = entry.second;
             return recall.kind == Kind::kRecall && recall.due_ms == copy.due_ms &&
                    recall.send_order > copy.send_order;
           });
  }

  State staged_state(bool is_complete) const {
    // A producer can send the same message several times, and recall only some of its timers.
    for (const auto& [position, copy] : std::views::reverse(message_.copies)) {
      if (copy.kind == Kind::kDelayed && copy.is_pending && !copy.is_retry_or_dead_letter() &&
          !is_recalled(copy))
        return {MessageState::kDelayed,
                "due in " + duration_text(copy.due_ms - context_.clock.wall_ms())};
    }
    if (is_recalled(*own_)) return {MessageState::kRecalled, "the producer has recalled it"};
    if (own_->kind == Kind::kDiscarded)
      return {MessageState::kDiscarded, fmt::format("the transaction had no outcome; see {}",
                                                    state::kTransCheckMaxTimeTopic)};
    if (own_->is_pending && own_->kind == Kind::kHalf)
      return {MessageState::kOpenTransaction, fmt::format("checks so far: {}", own_->checks)};
    if (is_deleted(*own_)) return {MessageState::kUnknown, "the topic was deleted"};
    const bool may_have_expired =
        own_->position < context_.storage.state().topics().retained_from(own_->origin);
    // Without an id of its own, a later copy cannot be linked to this one.
    if (own_->kind == Kind::kHalf && is_complete && !may_have_expired &&
        own_->id != own_->offset_id)
      return {MessageState::kRolledBack, "the transaction ended without a message"};
    return {MessageState::kUnknown, "it no longer waits, and no later copy was found"};
  }

  // Whether a group that has a retry or a dead letter gets the message from its topic once more.
  // That happens after an offset reset, and when the message is sent again.
  bool gets_original_again(const std::string& name, const QueuePlace& place) {
    const GroupProgress& group = groups_[name];
    if (group.delivered == queued_->position && !group.failed.contains(queued_->position))
      return true;
    if (context_.storage.state().groups().find(name) == nullptr) return false;
    // A consumer sends a message back before it commits the offset.
    if (group.copy->position > queued_->position && explainer_.is_held(name, place)) return false;
    const auto state = explainer_.state_of(name, place, queued_->properties);
    return state && state->state != MessageState::kFilteredOut &&
           state->state != MessageState::kSkipped;
  }

  std::optional<State> group_state(const std::string& name, const std::string& queue) {
    const GroupProgress& group = groups_[name];
    const MessageCopy* copy = queued_;
    const auto place_in = [&](const MessageCopy* own) -> const QueuePlace* {
      if (own == nullptr) return nullptr;
      const auto found = std::ranges::find(own->places, queue, &QueuePlace::queue);
      return found == own->places.end() ? nullptr : &*found;
    };
    const QueuePlace* place = place_in(copy);
    if (group.copy != nullptr && (place == nullptr || !gets_original_again(name, *place))) {
      copy = group.copy;
      if (protocol::is_dlq_topic(copy->destination))
        return State{MessageState::kDeadLettered, "in " + copy->destination};
      if (copy->kind != Kind::kQueued) {
        is_settled_ = false;
        if (!copy->is_pending)
          return State{MessageState::kUnknown, "it no longer waits, and no later copy was found"};
        return State{MessageState::kRetrying,
                     "retry in " + duration_text(copy->due_ms - context_.clock.wall_ms())};
      }
      place = &copy->places.front();
    }
    if (place == nullptr) return std::nullopt;
    if (auto state = explainer_.state_of(name, *place, copy->properties)) {
      is_settled_ = is_settled_ && state->state == MessageState::kFilteredOut;
      return state;
    }
    return passed_state(name, *copy, *place);
  }

  // Returns nullopt if the message's outcome does not depend on who has read it.
  static std::optional<Handling> handling_of(const GroupProgress& group, const MessageCopy& copy) {
    using enum Handling::Step;
    const auto last = group.last_row.find(copy.position);
    if (last == group.last_row.end()) return Handling{kUnrecorded, copy.store_ms};
    if (last->second == HistoryKind::kSkipped) return Handling{kSkipped, group.read_ms};
    if (last->second == HistoryKind::kCommitted || last->second == HistoryKind::kDelivered)
      return Handling{kDelivered, group.read_ms, group.client};
    return std::nullopt;
  }

  // The state of a copy that the group's offset has passed.
  State passed_state(const std::string& name, const MessageCopy& copy, const QueuePlace& place) {
    const GroupProgress& group = groups_[name];
    if (const auto handling = handling_of(group, copy)) {
      if (auto state = explainer_.conflict(name, place.queue, copy.properties, *handling))
        return *std::move(state);
    }
    const auto mismatch = explainer_.mismatch(name, place.queue, copy.properties);
    const auto last = group.last_row.find(copy.position);
    if (last == group.last_row.end()) {
      if (mismatch) return State{MessageState::kFilteredOut, *mismatch};
      is_settled_ = false;
      return State{MessageState::kPassed, "the group's offset is past it; no delivery is recorded"};
    }
    switch (last->second) {
      case HistoryKind::kSkipped:
        return State{MessageState::kFilteredOut, mismatch.value_or("by an earlier filter")};
      case HistoryKind::kReset:
        return State{MessageState::kSkipped, "the group's offset was reset"};
      case HistoryKind::kAcknowledged:
        return State{MessageState::kAcknowledged, {}};
      case HistoryKind::kCommitted:
        return State{MessageState::kCommitted, {}};
      default:
        is_settled_ = false;
        return State{MessageState::kPassed,
                     "the group's offset is past it; no outcome is recorded"};
    }
  }

  const MessagingContext& context_;
  const GroupExplainer& explainer_;
  const TracedMessage& message_;
  const MessageCopy* own_ = nullptr;     // the newest copy that belongs to no group
  const MessageCopy* queued_ = nullptr;  // the newest copy in the message's topic
  std::map<std::string, GroupProgress> groups_;
  bool is_settled_ = true;  // every group has a recorded outcome
};

}  // namespace

protocol::MessageTrace timeline_of(const MessagingContext& context, const GroupExplainer& explainer,
                                   const TracedMessage& message, std::span<const HistoryGap> gaps,
                                   bool is_complete) {
  Timeline timeline(context, explainer, message);
  const MessageCopy& first = message.first();
  timeline.trace.id = first.id;
  timeline.trace.offset_id = first.offset_id;
  timeline.trace.topic = first.origin;
  timeline.trace.tag = first.property(protocol::property::kTags);
  timeline.trace.keys = first.property(protocol::property::kKeys);
  timeline.trace.body_bytes = first.body_bytes;
  timeline.add_events();
  timeline.add_states(is_complete);
  timeline.add_gaps(gaps);
  return std::move(timeline.trace);
}

}  // namespace gantry::broker
