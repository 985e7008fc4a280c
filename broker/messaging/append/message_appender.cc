// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/append/message_appender.h"

#include "base/bytes.h"
#include "broker/messaging/queue/light_queues.h"
#include "protocol/lite.h"
#include "protocol/properties.h"

namespace gantry::broker {
namespace {
constexpr std::chrono::milliseconds kSweepPeriod{100};
}  // namespace

OutgoingMessage written_again(const protocol::RecordView& record) {
  const protocol::RecordFields stored = protocol::fields_of(record);
  OutgoingMessage message;
  message.flag = stored.flag;
  message.sys_flag = stored_sys_flag(stored.sys_flag);
  message.born_timestamp_ms = stored.born_timestamp_ms;
  message.born_host = stored.born_host;
  message.reconsume_times = stored.reconsume_times;
  message.body = stored.body;
  message.properties = stored.properties;
  message.kind = replog::AppendKind::kStoredAgain;
  return message;
}

void restore_further_queues(const MessagingContext& context, OutgoingMessage& message) {
  message.lite = lite_of(context, message.topic, message.properties);
  // Do not check whether light message queues are enabled: the message was accepted earlier.
  if (!message.lite.empty() || !can_feed_light_queues(message.topic)) return;
  message.light_queues =
      protocol::find_property(message.properties, protocol::property::kLiteQueue).value_or("");
}

Refusal put_failure(const Error& error) {
  using protocol::ResponseCode;
  switch (error.code) {
    case ErrorCode::kInvalidArgument:
      return {ResponseCode::kMessageIllegal, Cause::kMessageTooLarge,
              "the message is illegal, maybe msg body or properties length not matched. msg body "
              "length limit 4M, msg properties length limit 32k: " +
                  error.message};
    case ErrorCode::kDiskFull:
      return {ResponseCode::kServiceNotAvailable, Cause::kDiskFull,
              "service not available now. It may be caused by one of the following reasons: the "
              "broker's disk is full: " +
                  error.message};
    case ErrorCode::kBusy:
      return {ResponseCode::kSystemBusy, Cause::kBusy,
              "[PC_SYNCHRONIZED]broker busy, start flow control for a while: " + error.message};
    case ErrorCode::kUnavailable:
      return {ResponseCode::kServiceNotAvailable, Cause::kNoLeader,
              "service not available now: " + error.message};
    default:
      return {ResponseCode::kSystemError, cause_of(error), error.message};
  }
}

MessageAppender::MessageAppender(MessagingContext& context, LitePlaces& places,
                                 replog::LogAppender log, index::QueueStore& queues)
    : LifecycleListener(context.lifecycle, Stage::kAppender),
      context_(context),
      places_(places),
      log_(log),
      queues_(queues) {
  context_.storage.add_observer(*this);
  timer_ = context_.loop.every(kSweepPeriod, [this] { sweep_timeouts(); });
}

MessageAppender::~MessageAppender() { context_.storage.remove_observer(*this); }

// The record stores its offset in the lite topic, and links to the preceding record.
Result<Appended> MessageAppender::append_lite(OutgoingMessage message) {
  const std::string queue = protocol::lite_queue(message.topic, std::exchange(message.lite, {}));
  const LitePlaces::Place place = places_.next(queue);
  lite_properties_.assign(message.properties);
  protocol::append_property(lite_properties_, protocol::property::kLiteQueue, queue);
  protocol::append_property(lite_properties_, protocol::property::kLiteOffset,
                            std::to_string(place.offset.v));
  const bool has_waited = !std::holds_alternative<std::monostate>(message.step);
  // These properties can exceed the size limit if the topic became LITE after the send. Failing a
  // delayed message would block all later deliveries, so deliver it without its lite topic.
  if (has_waited && !properties_fit(lite_properties_)) return append(message);
  message.properties = lite_properties_;
  if (!has_waited && place.previous != state::LiteMessage::kNoPrevious) {
    message.step = storage::LiteLink{place.previous};
  }
  auto appended = append(message);
  if (appended) places_.take(queue, place.offset, appended->position, appended->end);
  return appended;
}

Result<Appended> MessageAppender::append_light(OutgoingMessage message) {
  std::vector<protocol::LightQueueEntry> entries;
  for (const auto queue : protocol::light_queue_names(std::exchange(message.light_queues, {}))) {
    // A delayed message that was imported from Apache RocketMQ may contain invalid queue names.
    if (!protocol::is_valid_light_queue_name(queue)) continue;
    const LitePlaces::Place place = places_.next(queue);
    entries.push_back({queue, place.offset, place.previous});
  }
  if (entries.empty()) return append(message);
  auto others = protocol::Properties::parse(message.properties);
  others.erase(protocol::property::kLiteQueue);
  others.erase(protocol::property::kLiteOffset);
  lite_properties_ = others.text();
  protocol::append_light_queue_entries(lite_properties_, entries);
  const std::size_t unmarked_bytes = lite_properties_.size();
  const auto names = protocol::find_property(lite_properties_, protocol::property::kLiteQueue);
  protocol::append_property(lite_properties_, kDispatchMark,
                            dispatch_mark(names.value_or(""), message.topic));
  if (!properties_fit(lite_properties_)) lite_properties_.resize(unmarked_bytes);
  const bool has_waited = !std::holds_alternative<std::monostate>(message.step);
  // The added properties can exceed the size limit. Failing a delayed message would block all later
  // deliveries, so deliver it without its light message queues.
  if (has_waited && !properties_fit(lite_properties_)) return append(message);
  message.properties = lite_properties_;
  message.lite = {};
  auto appended = append(message);
  if (!appended) return appended;
  for (const protocol::LightQueueEntry& entry : entries) {
    places_.take(entry.queue, entry.offset, appended->position, appended->end);
  }
  return appended;
}

Result<Appended> MessageAppender::append(const OutgoingMessage& message) {
  if (!message.light_queues.empty()) return append_light(message);
  if (!message.lite.empty()) return append_lite(message);
  const replog::Log& log = context_.storage.log();
  protocol::RecordFields fields;
  fields.topic = message.topic;
  fields.queue_id = message.queue_id;
  fields.flag = message.flag;
  fields.sys_flag = message.sys_flag;
  fields.born_timestamp_ms = message.born_timestamp_ms;
  fields.born_host = message.born_host;
  fields.reconsume_times = message.reconsume_times;
  fields.prepared_transaction_offset = storage::to_field(message.step);
  fields.body = message.body;
  fields.properties = message.properties;
  fields.store_host = context_.store_host;
  if (!properties_fit(message.properties)) {
    ++context_.stats.put_failed;
    return make_error(ErrorCode::kInvalidArgument, "properties are longer than 32767 bytes");
  }
  const std::size_t size = protocol::encoded_size(fields);
  const auto place = log_.reserve(size, message.kind);
  const bool is_counted = message.topic != state::kHistoryTopic;
  if (!place) {
    if (is_counted) ++context_.stats.put_failed;
    return std::unexpected(place.error());
  }
  index::ConsumeQueue& queue = queues_.get(message.topic, message.queue_id);
  fields.position = place->position;
  fields.queue_offset = queue.next();
  fields.store_timestamp_ms = message.store_ms ? *message.store_ms : log.store_time_ms();
  protocol::encode_record(fields, place->data);
  log_.publish(*place, protocol::view_of(fields, place->data));
  queue.take_next();
  if (is_counted) {
    context_.stats.count_put(context_.stats.topic(message.topic), message.type, size,
                             message.body.size());
  }
  return Appended{place->position, place->position + static_cast<std::int64_t>(size),
                  fields.queue_offset, fields.store_timestamp_ms};
}

std::optional<QueueOffset> MessageAppender::append(const PreparedSend& send,
                                                   std::string_view messages,
                                                   std::string_view topic, std::int64_t store_ms,
                                                   LogPositions& positions) {
  if (!ensure_capacity(send.largest_record_bytes, messages.size())) return std::nullopt;
  index::ConsumeQueue& queue = queues_.get(topic, send.queue_id);
  TopicStats& stats = context_.stats.topic(topic);
  const QueueOffset first = queue.next();
  for (const char* at = messages.data(); at != messages.data() + messages.size();) {
    const auto [facts, checksum, body_bytes] = load_raw<PreparedRecord>(at);
    const std::string_view record(at + sizeof(PreparedRecord), facts.record_bytes);
    at = record.data() + record.size();
    const replog::Reservation place = log_.reserve_admitted(record.size());
    const replog::PlainMessage message{
        {send.queue_id, queue.next(), place.position, store_ms}, facts, place.data};
    protocol::stamp_record(record, checksum, message.stamp, place.data);
    log_.publish(place, message);
    queue.take_next();
    context_.stats.count_put(stats, send.type, record.size(), body_bytes);
    positions.push_back(place.position);
  }
  return first;
}

Result<std::size_t> MessageAppender::check(const OutgoingMessage& message) {
  const replog::Log& log = context_.storage.log();
  std::size_t added = 0;  // property bytes that append_light() or append_lite() will add
  if (!message.light_queues.empty() || !message.lite.empty()) {
    constexpr std::size_t kNameBytes = 70;  // room for the names of the added properties
    constexpr std::int64_t kBatchBytesMax = 64 << 20;
    // Room for the digits of an offset or log position. Neither can exceed the log's future end.
    const std::size_t number_bytes =
        std::to_string(log.end().v + log.file_bytes() + kBatchBytesMax).size() + 1;
    added = kNameBytes +
            (message.light_queues.empty()
                 ? message.topic.size() + message.lite.size() + number_bytes
                 : message.light_queues.size() +
                       2 * number_bytes * protocol::light_queue_names(message.light_queues).size());
  }
  if (message.properties.size() + added + protocol::kCrcPropertyBytes >
      protocol::kPropertiesBytesMax) {
    ++context_.stats.put_failed;
    return make_error(ErrorCode::kInvalidArgument, "properties are longer than 32767 bytes");
  }
  protocol::RecordFields fields;
  fields.topic = message.topic;
  fields.born_host = message.born_host;
  fields.store_host = context_.store_host;
  fields.body = message.body;
  fields.properties = message.properties;
  constexpr std::size_t kDispatchMarkBytes = 40;
  const std::size_t size = protocol::encoded_size(fields) + added +
                           (message.light_queues.empty() ? 0 : kDispatchMarkBytes);
  const auto admitted = log_.ensure_capacity(size, size, message.kind);
  if (admitted) return size;
  ++context_.stats.put_failed;
  return std::unexpected(admitted.error());
}

void MessageAppender::when_committed(LogPosition end, OnCommit done) {
  waiters_.add(end, {context_.clock.steady_us(), std::move(done)});
  const LogPosition committed = context_.storage.log().committed();
  if (end <= committed) on_committed(committed);
}

void MessageAppender::on_committed(LogPosition position) {
  while (waiters_.ready(position)) waiters_.take().done(Outcome::kCommitted);
}

void MessageAppender::sweep_timeouts() {
  const std::int64_t limit =
      context_.clock.steady_us() - context_.config.sync_flush_timeout_ms * 1000;
  while (!waiters_.empty() && waiters_.front().since_us < limit) {
    waiters_.take().done(Outcome::kFlushTimeout);
  }
}

void MessageAppender::on_following() {
  while (!waiters_.empty()) waiters_.take().done(Outcome::kStopped);
}

}  // namespace gantry::broker
