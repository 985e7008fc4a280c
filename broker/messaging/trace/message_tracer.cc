// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/trace/message_tracer.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <ranges>

#include "broker/common/retry_topics.h"
#include "broker/messaging/queue/queue_bounds.h"
#include "broker/messaging/queue/stored_record.h"
#include "broker/messaging/read/offset_by_time.h"
#include "broker/messaging/trace/key_lookups.h"
#include "broker/messaging/trace/timeline.h"
#include "protocol/group_topics.h"
#include "protocol/message_id.h"
#include "protocol/queue_names.h"
#include "state/topic_rules.h"

namespace gantry::broker {
namespace {

constexpr std::size_t kTracesMax = 8, kTracedMessagesMax = 10, kSearchedTopicsMax = 5000;
// These limits apply to each message.
constexpr std::size_t kTracedGroupsMax = 200, kTracedCopiesMax = 200, kTracedRowsMax = 500;
constexpr std::size_t kSearchedDeadLetterTopicsMax = 1000;
// A pending copy moves from one of these topics to its destination. They are searched first, so a
// copy that was no longer pending is then found at its destination.
constexpr std::array kStagingTopics = {state::kTransHalfTopic, state::kScheduleTopic,
                                       state::kTimerTopic, state::kTransCheckMaxTimeTopic};

}  // namespace

class MessageTracer::Search {
 public:
  Search(MessageTracer& tracer, TraceRequest request, WhenTraced done)
      : tracer_(tracer),
        context_(tracer.context_),
        request_(std::move(request)),
        done_(std::move(done)) {}

  void start() {
    // A producer's id can look like an offset id, so only the record can tell them apart.
    const auto id = protocol::decode_message_id(request_.key);
    if (!id || id->position >= std::min(request_.below, context_.storage.log().committed()))
      return find_matches(!request_.topic.empty());
    find_at(context_, id->position, lifetime_.guard([this, id = *id](const FoundMessages& found) {
      const auto record = protocol::decode_record(found.records);
      if (record && record->store_host == id.host &&
          is_in_its_queue(context_, *record, id.position)) {
        MessageCopy copy(context_, *record);
        if (is_visible(copy) && (request_.topic.empty() || request_.topic == copy.origin ||
                                 request_.topic == copy.destination))
          matches_.emplace(id.position, std::move(copy));
      }
      matches_.empty() ? find_matches(!request_.topic.empty()) : find_copies();
    }));
  }

  // Destroys this object.
  void finish(std::expected<protocol::MessageTraces, Refusal> result) {
    WhenTraced done = std::move(done_);
    tracer_.searches_.remove_if([this](const auto& search) { return search.get() == this; });
    done(std::move(result));
  }

 private:
  bool may_get(std::string_view topic) const {
    return !request_.may || request_.may(topic, access::kGet);
  }
  // A retry topic stands for its group in permission checks.
  bool shows(const std::string& group) const {
    return (request_.group.empty() || group == request_.group) &&
           may_get(protocol::retry_topic(group));
  }
  bool is_visible(const MessageCopy& copy) const {
    return !copy.origin.empty() && may_get(copy.origin) && may_get(copy.destination);
  }
  bool is_match(const MessageCopy& copy) const {
    const bool is_in_scope = request_.topic.empty() ? !protocol::is_retry_topic(copy.destination)
                                                    : copy.destination == request_.topic;
    return is_in_scope && copy.has_id_or_key(request_.key) && is_visible(copy);
  }
  bool exists(std::string_view topic) const {
    return context_.storage.state().topics().find(topic) != nullptr;
  }
  void note_limit(std::string sentence) {
    result_.is_incomplete = true;
    notes_.insert(std::move(sentence));
  }

  std::vector<std::string> topics_to_search() {
    if (!request_.topic.empty()) return {request_.topic};
    std::vector<std::string> topics;
    for (const auto& topic : context_.storage.state().topics().all()) {
      const std::string& name = topic->topic_name;
      const bool is_system =
          context_.storage.system_topics().is_system_topic(name) && name != state::kBenchmarkTopic;
      if (is_system || name == context_.config.msg_trace_topic_name ||
          protocol::is_retry_topic(name) || !may_get(name))
        continue;
      if (topics.size() == kSearchedTopicsMax) {
        note_limit(fmt::format("Only {} topics were searched. Name the topic.", topics.size()));
        break;
      }
      topics.push_back(name);
    }
    return topics;
  }

  // Collects the newest records that have the id or key.
  void find_matches(bool uses_bucket) {
    std::vector<std::string> topics = topics_to_search();
    result_.topics_searched = std::ssize(topics);
    topics.insert(topics.begin(), kStagingTopics.begin(), kStagingTopics.end());
    for (std::string& topic : topics) {
      const auto take = [this, count = std::size_t{0}](const protocol::RecordView& record) mutable {
        if (record.position.v < result_.next) return false;
        MessageCopy copy(context_, record);
        if (!is_match(copy)) return true;
        if (++count > kTracedMessagesMax && copy.id != request_.key) {
          result_.next = record.position.v + 1;
          return false;
        }
        matches_.emplace(record.position, std::move(copy));
        return count < kTracedCopiesMax;
      };
      lookups_.add({std::move(topic), request_.key, take, 0, request_.below, uses_bucket});
    }
    lookups_.run([this, uses_bucket] {
      if (uses_bucket || context_.storage.state().retained_from() >= context_.storage.log().begin())
        return find_copies();
      if (matches_.empty()) return find_matches(true);
      notes_.insert(
          "Tiered storage was not searched for older matches. Name the topic to include it.");
      find_copies();
    });
  }

  void find_copies() {
    for (auto& [position, copy] : std::views::reverse(matches_)) {
      auto message = std::ranges::find_if(messages_, [&](const TracedMessage& known) {
        return known.first().id == copy.id && known.first().origin == copy.origin;
      });
      if (message == messages_.end()) {
        if (messages_.size() == kTracedMessagesMax)
          result_.next = std::max(result_.next, position.v + 1);
        if (position.v < result_.next) continue;
        message = messages_.emplace(messages_.end());
      }
      message->copies.emplace(position, std::move(copy));
    }
    for (TracedMessage& message : messages_) {
      add_groups(message);
      for (const std::string_view topic : kStagingTopics)
        look_for_copies(message, std::string(topic));
      look_for_copies(message, message.first().origin);
      for (const auto& [topic, group] : message.owners) look_for_copies(message, topic);
    }
    lookups_.run([this] { find_rows(); });
  }

  void add_groups(TracedMessage& message) {
    const std::string& origin = message.first().origin;
    std::set<std::string> queues = {origin};
    const auto add = [&](const std::string& group, const std::string& queue) {
      if (!shows(group) || message.readers.contains({group, queue})) return;
      if (message.readers.size() == kTracedGroupsMax)
        return note_limit(
            fmt::format("Only {} groups are shown. Name the group.", kTracedGroupsMax));
      message.readers.emplace(group, queue);
      const std::string_view popped = protocol::subjects_of(queue).topic;
      for (const std::string& topic : {protocol::retry_topic(group), protocol::dlq_topic(group),
                                       protocol::pop_retry_topic_v2(group, popped)}) {
        if (exists(topic)) message.owners.insert_or_assign(topic, group);
      }
      // POP reads this topic even if another group's retry topic has the same name.
      const std::string shared = protocol::pop_retry_topic(group, popped);
      if (exists(shared) &&
          (!is_pop_retry_name_shared(context_.storage.proposals(), group, popped) ||
           may_get(shared)))
        message.owners.emplace(shared, group);
    };
    for (const auto& [position, copy] : message.copies) {
      if (!copy.is_retry_or_dead_letter()) {
        for (const QueuePlace& place : copy.places) queues.insert(place.queue);
      }
    }
    for (const std::string& queue : queues) {
      if (!may_get(queue)) continue;
      const auto [groups, is_new] = groups_by_queue_.try_emplace(queue);
      if (is_new) groups->second = tracer_.explainer_.groups_of(queue);
      for (const std::string& group : groups->second) add(group, queue);
    }
    add_dead_letter_topics(message);
    for (const auto& [position, copy] : message.copies) {
      if (!copy.is_retry_or_dead_letter() || !protocol::is_dlq_topic(copy.destination)) continue;
      const std::string group = copy.destination.substr(protocol::kDlqTopicPrefix.size());
      if (std::ranges::count(std::views::keys(message.readers), group) == 0) add(group, origin);
    }
    if (message.readers.empty() &&
        context_.storage.state().groups().find(request_.group) != nullptr)
      add(request_.group, origin);
  }

  // A dead letter outlives its group's subscription and offsets.
  void add_dead_letter_topics(TracedMessage& message) {
    const std::string prefix = protocol::dlq_topic(request_.group);
    if (!request_.group.empty()) {
      if (exists(prefix) && shows(request_.group)) message.owners.emplace(prefix, request_.group);
      return;
    }
    const auto& topics = context_.storage.state().topics().all();
    auto topic = topics.lower_bound(std::string_view(prefix));
    for (std::size_t count = 0; topic != topics.end(); ++topic) {
      const std::string& name = (*topic)->topic_name;
      if (!protocol::is_dlq_topic(name)) return;
      if (++count > kSearchedDeadLetterTopicsMax) {
        has_skipped_dead_letters_ = true;
        return;
      }
      if (const std::string group = name.substr(prefix.size()); shows(group))
        message.owners.emplace(name, group);
    }
  }

  void look_for_copies(TracedMessage& message, const std::string& topic) {
    const MessageCopy& first = message.first();
    const std::string_view keys = first.property(protocol::property::kKeys);
    const bool has_id = !first.property(protocol::property::kUniqKey).empty();
    const std::string key(has_id ? first.id : keys.substr(0, keys.find(' ')));
    if (key.empty() || !exists(topic)) return;
    const auto take = [this, &message](const protocol::RecordView& record) {
      MessageCopy copy(context_, record);
      if (copy.id != message.first().id || copy.origin != message.first().origin) return true;
      if (copy.is_retry_or_dead_letter() && !message.owners.contains(copy.destination)) return true;
      if (message.copies.size() >= kTracedCopiesMax) {
        note_limit(fmt::format("Only {} copies of a message are shown. Name the group.",
                               kTracedCopiesMax));
        return false;
      }
      message.copies.emplace(record.position, std::move(copy));
      return true;
    };
    const bool is_all_local =
        !first.is_retry_or_dead_letter() && first.position >= context_.storage.log().begin();
    lookups_.add({.topic = topic,
                  .key = key,
                  .take = take,
                  .begin_ms = is_all_local || first.is_retry_or_dead_letter() ? 0 : first.store_ms,
                  .uses_bucket = !is_all_local});
  }

  void find_rows() {
    // An earlier page has shown the messages that have a newer matching copy.
    messages_.remove_if([this](const TracedMessage& message) {
      return std::any_of(message.copies.lower_bound(request_.below), message.copies.end(),
                         [this](const auto& entry) { return is_match(entry.second); });
    });
    are_copies_complete_ = lookups_.problems().empty() && !result_.is_incomplete;
    std::map<std::string, LogPosition> keys;  // each with the first position that needs it
    std::int64_t begin_ms = INT64_MAX;
    for (TracedMessage& message : messages_) {
      add_groups(message);
      for (const auto& [position, copy] : message.copies) {
        begin_ms = std::min(begin_ms, copy.store_ms);
        const auto need = [&keys, at = position](std::string key) {
          LogPosition& first = keys.try_emplace(std::move(key), at).first->second;
          first = std::min(first, at);
        };
        for (const QueuePlace& place : copy.places) {
          if (&place != &copy.places.front() && !may_get(place.queue)) continue;
          targets_.insert({{place.queue, place.queue_id}, {&message, &copy, place.offset}});
          std::ranges::for_each(HistoryBatch::keys_of(place.queue, place.queue_id, place.offset),
                                need);
          need(std::string(HistoryBatch::kGapKey));
        }
      }
    }
    for (const auto& batch : tracer_.deliveries_.unstored()) take_rows(*batch);
    if (!exists(state::kHistoryTopic)) keys.clear();
    for (const auto& [key, first] : keys) {
      const auto take = [this, first](const protocol::RecordView& record) {
        if (const auto batch = HistoryBatch::decode(record.body)) {
          take_rows(*batch);
        } else {
          note_limit("A part of the history is unreadable.");
        }
        return record.position > first;
      };
      const bool is_offloaded = first < context_.storage.log().begin();
      lookups_.add({.topic = std::string(state::kHistoryTopic),
                    .key = key,
                    .take = take,
                    .begin_ms = is_offloaded ? begin_ms : 0,
                    .uses_bucket = is_offloaded});
    }
    lookups_.run([this] {
      look_up_messages(context_, lifetime_.guard([this](LogLookup& lookup) { respond(lookup); }),
                       BucketUse::kNever);
    });
  }

  void take_rows(const HistoryBatch& batch) {
    const state::TopicTable& topics = context_.storage.state().topics();
    for (const HistoryRow& row : batch.rows) {
      const HistorySource& source = batch.sources[row.source];
      if (row.is_gap()) gap_rows_.insert(row);
      const auto [begin, end] = targets_.equal_range({source.topic, source.queue_id});
      for (const auto& [queue, target] : std::ranges::subrange(begin, end)) {
        const LogPosition position = target.copy->position;
        if (target.offset < row.from || target.offset >= row.to || position >= row.log_end)
          continue;
        const auto recreated = topics.begin(target.copy->destination);
        if ((position < recreated && recreated <= row.log_end) || !shows(source.group)) continue;
        std::set<TracedRow>& rows = target.message->rows;
        rows.insert({row, source, position});
        if (rows.size() <= kTracedRowsMax) continue;
        rows.erase(rows.begin());
        note_limit(
            fmt::format("Only the newest {} events are shown. Name the group.", kTracedRowsMax));
      }
    }
  }

  std::vector<HistoryGap> gaps() const {
    std::vector<HistoryGap> all;
    for (const HistoryRow& row : gap_rows_) {
      protocol::TraceEvent event{row.time_ms - row.value, protocol::EventKind::kGap,
                                 "a member has restarted; its last events can be missing"};
      if (row.kind == HistoryKind::kDropped)
        event.detail = "events were dropped for " + duration_text(row.value);
      if (row.kind == HistoryKind::kLeaderChanged)
        event = {row.time_ms, protocol::EventKind::kLeaderChange,
                 "events just before it can be missing"};
      all.push_back({row.time_ms, std::move(event)});
    }
    std::ranges::stable_sort(all, {}, [](const HistoryGap& gap) { return gap.event.time_ms; });
    return all;
  }

  void note_history_begin(LogLookup& lookup, const MessageCopy& first) {
    if (!tracer_.deliveries_.records(first.origin)) {
      notes_.insert(
          fmt::format("Deliveries from {} are not being recorded. See the broker's messageHistory "
                      "and the topic attribute message.history.",
                      first.origin));
    }
    const state::TopicTable& topics = context_.storage.state().topics();
    const auto queue = queue_bounds(context_, state::kHistoryTopic, 0);
    if (!queue || first.position >= topics.retained_from(state::kHistoryTopic)) return;
    const auto begin_ms = store_time_at(context_, lookup, state::kHistoryTopic, 0, queue->min);
    // A batch holds the rows of the second before it.
    if (!lookup.complete() || (begin_ms && *begin_ms - first.store_ms <= 2000 && queue->min.v == 0))
      return;
    notes_.insert(begin_ms ? fmt::format("The recorded history begins at {:%F %T} UTC.",
                                         fmt::gmtime(*begin_ms / 1000))
                           : "The recorded history of that time has expired.");
  }

  void respond(LogLookup& lookup) {
    const std::vector<HistoryGap> all_gaps = gaps();
    for (const TracedMessage& message : messages_) note_history_begin(lookup, message.first());
    if (messages_.empty() && !context_.storage.state().tier().is_enabled())
      result_.oldest_ms = lookup.store_time_ms(context_.storage.log().begin()).value_or(0);
    if (!lookup.complete()) return;
    // The states are those of this moment, so they need the rows that were added meanwhile.
    for (const auto& batch : tracer_.deliveries_.unstored()) take_rows(*batch);
    for (const TracedMessage& message : messages_) {
      result_.messages.push_back(
          timeline_of(context_, tracer_.explainer_, message, all_gaps, are_copies_complete_));
    }
    for (const std::string& problem : lookups_.problems()) note_limit(problem);
    if (has_skipped_dead_letters_) {
      note_limit(fmt::format("Only {} dead-letter topics were searched. Name the group.",
                             kSearchedDeadLetterTopicsMax));
    }
    if (tracer_.deliveries_.is_dropping())
      note_limit("New events are being dropped, because the log does not accept them.");
    result_.notes.assign(notes_.begin(), notes_.end());
    finish(std::move(result_));
  }

  struct Target {
    TracedMessage* message;
    const MessageCopy* copy;
    QueueOffset offset;
  };

  MessageTracer& tracer_;
  MessagingContext& context_;
  const TraceRequest request_;
  WhenTraced done_;
  KeyLookups lookups_{context_};
  std::map<LogPosition, MessageCopy> matches_;
  std::list<TracedMessage> messages_;
  std::map<std::string, std::set<std::string>> groups_by_queue_;
  std::multimap<std::pair<std::string_view, std::int32_t>, Target> targets_;  // by queue
  std::set<HistoryRow> gap_rows_;
  std::set<std::string> notes_;
  bool are_copies_complete_ = false;
  bool has_skipped_dead_letters_ = false;
  protocol::MessageTraces result_;
  Lifetime lifetime_;
};

MessageTracer::MessageTracer(MessagingContext& context, DeliveryRecorder& deliveries,
                             const GroupExplainer& explainer)
    : LifecycleListener(context.lifecycle),
      context_(context),
      deliveries_(deliveries),
      explainer_(explainer) {}

MessageTracer::~MessageTracer() = default;

void MessageTracer::on_stopping() {
  while (!searches_.empty()) {
    searches_.front()->finish(refuse(protocol::ResponseCode::kServiceNotAvailable,
                                     Cause::kNotServing,
                                     "service not available now: this broker is stopping"));
  }
}

void MessageTracer::trace(TraceRequest request, WhenTraced done) {
  using protocol::ResponseCode;
  constexpr std::size_t kKeyBytesMax = protocol::TraceHeader::kKeyBytesMax;
  if (request.key.empty() || request.key.size() > kKeyBytesMax) {
    return done(refuse(ResponseCode::kInvalidParameter, Cause::kMalformedRequest,
                       fmt::format("a message id or key must have 1 to {} bytes", kKeyBytesMax)));
  }
  if (state::is_internal_topic(request.topic)) {
    return done(refuse(ResponseCode::kNoPermission, Cause::kNotAllowed, "the topic is internal"));
  }
  // These queues have no index entries of their own. Their messages are indexed under a topic.
  if (const auto lite = protocol::split_lite_queue(request.topic))
    request.topic = std::string(lite->topic);
  if (is_light_queue(context_, request.topic) ||
      std::ranges::count(kStagingTopics, request.topic) > 0)
    request.topic.clear();
  if (searches_.size() == kTracesMax) {
    return done(refuse(ResponseCode::kSystemBusy, Cause::kBusy,
                       fmt::format("{} traces are running already", kTracesMax)));
  }
  searches_.emplace_back(std::make_unique<Search>(*this, std::move(request), std::move(done)))
      ->start();
}

}  // namespace gantry::broker
