// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/history/delivery_recorder.h"

#include "base/ascii.h"
#include "base/rare_branch.h"
#include "broker/common/recent_table.h"
#include "broker/messaging/queue/queue_bounds.h"
#include "protocol/group_topics.h"
#include "protocol/properties.h"
#include "protocol/queue_names.h"

namespace gantry::broker {
namespace {

constexpr std::int64_t kMergeWithinMs = 100;
constexpr std::size_t kUnstoredBytesMax = 8U << 20;
constexpr std::size_t kSourcesPerBatchMax = 128;
constexpr std::size_t kClientBytesMax = 256;

std::size_t memory_of(const HistoryBatch& batch) {
  std::size_t bytes = sizeof(batch) + batch.rows.capacity() * sizeof(HistoryRow);
  for (const HistorySource& source : batch.sources)
    bytes += sizeof(source) + source.group.size() + source.topic.size() + source.client.size();
  return bytes;
}

}  // namespace

DeliveryRecorder::DeliveryRecorder(MessagingContext& context, MessageAppender& appender)
    : LifecycleListener(context.lifecycle, Stage::kBackground),
      context_(context),
      appender_(appender) {
  context_.storage.add_listener(this);
}

DeliveryRecorder::~DeliveryRecorder() { context_.storage.remove_listener(this); }

void DeliveryRecorder::on_started() {
  on_reload();
  unreported_start_ms_ = context_.clock.wall_ms();
  timer_ = context_.loop.every(std::chrono::seconds(1), [this] {
    if (!context_.storage.accepting()) return;
    if (context_.config.message_history || topics_turned_on_ > 0) create_topics();
    flush([this](const HistoryBatch& batch, WhenStored done) { store(batch, std::move(done)); });
  });
}

bool DeliveryRecorder::marks_gaps() const {
  return is_active() && context_.storage.state().topics().find(state::kHistoryTopic) != nullptr;
}

// The log's own list of terms would not do, because it omits those in tiered storage.
void DeliveryRecorder::on_leading(Term /*term*/) {
  const std::int64_t now_ms = context_.clock.wall_ms();
  if (marks_gaps() && !context_.storage.alone())
    add_gap(HistoryKind::kLeaderChanged, now_ms, now_ms);
}

void DeliveryRecorder::on_stopping() {
  timer_.reset();
  for (const auto& batch : unstored()) store(*batch, [](bool) {});
}

void DeliveryRecorder::read_attribute(std::string_view topic) {
  if (const auto old = overrides_.find(topic); old != overrides_.end()) {
    if (old->second) --topics_turned_on_;
    overrides_.erase(old);
  }
  const auto* const config = context_.storage.state().topics().find(topic);
  if (config == nullptr) return;
  const auto value = config->attributes.find(state::kHistoryAttribute);
  if (value == config->attributes.end()) return;
  overrides_.emplace(topic, is_true(value->second));
  if (is_true(value->second)) ++topics_turned_on_;
}

void DeliveryRecorder::on_topics_changed(std::span<const std::string> names) {
  for (const std::string& name : names) read_attribute(name);
}

void DeliveryRecorder::on_reload() {
  overrides_.clear();
  topics_turned_on_ = 0;
  for (const auto& topic : context_.storage.state().topics().all())
    read_attribute(topic->topic_name);
}

bool DeliveryRecorder::records(std::string_view queue) const {
  if (overrides_.empty()) return context_.config.message_history;
  const auto lite = protocol::split_lite_queue(queue);
  const auto found = overrides_.find(lite ? lite->topic : queue);
  if (found != overrides_.end()) return found->second;
  // Retry topics and light message queues can hold messages of any topic.
  return context_.config.message_history ||
         (topics_turned_on_ > 0 &&
          (protocol::is_retry_topic(queue) || protocol::has_light_prefix(queue)));
}

DeliveryRecorder::Rows::Rows(DeliveryRecorder& recorder, std::string_view group,
                             std::string_view topic, std::int32_t queue_id, std::string_view client)
    : recorder_(recorder),
      group_(group),
      topic_(topic),
      client_(client.substr(0, kClientBytesMax)),
      queue_id_(queue_id),
      is_recorded_(recorder.records(topic) && group != protocol::kToolsGroup && queue_id >= 0),
      now_ms_(is_recorded_ ? recorder.context_.clock.wall_ms() : 0) {}

void DeliveryRecorder::Rows::add(HistoryKind kind, QueueOffset from, QueueOffset to,
                                 std::int64_t value) {
  if (!is_recorded_ || from >= to || from.v < 0) return;
  auto& [sources, rows] = recorder_.open_;
  if (rows.size() == HistoryBatch::kRowsMax || sources.size() == kSourcesPerBatchMax)
    recorder_.seal();
  if (batch_ != recorder_.batch_number_) source_ = recorder_.find_source(*this);
  batch_ = recorder_.batch_number_;
  const LogPosition log_end = recorder_.context_.storage.log().committed();
  OpenRow& open = recorder_.open_rows_[source_][static_cast<std::size_t>(kind)];
  if (now_ms_ < open.until_ms && rows[open.index].to == from && rows[open.index].value == value) {
    HistoryRow& row = rows[open.index];
    row.to = to;
    row.log_end = log_end;
    // A delivery keeps its first time and an outcome gets its last, which preserves their order.
    if (kind != HistoryKind::kDelivered) row.time_ms = now_ms_;
    return;
  }
  open = {rows.size(), now_ms_ + kMergeWithinMs};
  rows.push_back({now_ms_, kind, from, to, value, log_end, source_});
}

std::uint32_t DeliveryRecorder::find_source(const Rows& rows) {
  const auto is_at = [&](std::uint32_t index) {
    if (index >= open_.sources.size()) return false;
    const HistorySource& known = open_.sources[index];
    return known.queue_id == rows.queue_id_ && known.group == rows.group_ &&
           known.topic == rows.topic_ && known.client == rows.client_;
  };
  const std::size_t slot =
      2 * static_cast<std::size_t>(rows.queue_id_) + (rows.client_.empty() ? 0 : 1);
  std::uint32_t& recent = recent_sources_[slot % recent_sources_.size()];
  if (is_at(recent)) return recent;
  std::uint32_t& index =
      sources_by_hash_[hashed_key(rows.group_, rows.topic_, rows.queue_id_, rows.client_)];
  if (is_at(index)) return recent = index;
  index = static_cast<std::uint32_t>(open_.sources.size());
  open_.sources.push_back({std::string(rows.group_), std::string(rows.topic_), rows.queue_id_,
                           std::string(rows.client_)});
  open_rows_.emplace_back();
  return recent = index;
}

state::OffsetManager::CommitResult DeliveryRecorder::commit(std::string_view group,
                                                            std::string_view topic,
                                                            std::int32_t queue_id,
                                                            QueueOffset offset, bool is_reset) {
  state::OffsetManager& offsets = context_.storage.offsets();
  if (!is_active()) return offsets.commit(group, topic, queue_id, offset);
  if (is_reset && !offsets.has_pending_reset(group, topic, queue_id))
    note_reset(group, topic, queue_id, offset);
  const QueueOffset before = offsets.query(group, topic, queue_id).value_or(QueueOffset(0));
  const auto result = offsets.commit(group, topic, queue_id, offset);
  if (!is_reset && before < offset && result == state::OffsetManager::CommitResult::kStored)
    Rows(*this, group, topic, queue_id).add(HistoryKind::kCommitted, before, offset);
  return result;
}

void DeliveryRecorder::note_reset(std::string_view group, std::string_view topic,
                                  std::int32_t queue_id, QueueOffset to) {
  const QueueOffset before =
      context_.storage.offsets().query(group, topic, queue_id).value_or(QueueOffset(0));
  Rows(*this, group, topic, queue_id)
      .add(HistoryKind::kReset, std::min(before, to), std::max(before, to), to.v);
}

void DeliveryRecorder::add_gap(HistoryKind kind, std::int64_t from_ms, std::int64_t to_ms) {
  const HistoryRow row{
      to_ms, kind, QueueOffset(0), QueueOffset(1), std::max<std::int64_t>(0, to_ms - from_ms),
      {},    0};
  waiting_.push_back(std::make_shared<HistoryBatch>(HistoryBatch{{HistorySource()}, {row}}));
  waiting_bytes_ += memory_of(*waiting_.back());
}

void DeliveryRecorder::seal() {
  // A member with an empty disk learns only later that its set has a history.
  if (unreported_start_ms_ && marks_gaps()) {
    add_gap(HistoryKind::kRestarted, *unreported_start_ms_, *unreported_start_ms_);
    unreported_start_ms_.reset();
  }
  const bool has_room = waiting_bytes_ < kUnstoredBytesMax;
  if (has_room && dropping_since_ms_) {
    add_gap(HistoryKind::kDropped, *dropping_since_ms_, context_.clock.wall_ms());
    dropping_since_ms_.reset();
  }
  if (open_.rows.empty()) return;
  if (has_room) {
    waiting_bytes_ += memory_of(open_);
    waiting_.push_back(std::make_shared<HistoryBatch>(std::move(open_)));
  } else {
    dropped_rows_ += open_.rows.size();
    if (!dropping_since_ms_) dropping_since_ms_ = open_.rows.front().time_ms - kMergeWithinMs;
  }
  open_ = {};
  open_rows_.clear();
  sources_by_hash_.clear();
  ++batch_number_;
}

const std::deque<std::shared_ptr<const HistoryBatch>>& DeliveryRecorder::unstored() {
  seal();
  return waiting_;
}

void DeliveryRecorder::flush(Send send) {
  if (is_sending_) return;
  seal();
  send_next(std::move(send));
}

void DeliveryRecorder::send_next(Send send) {
  is_sending_ = !waiting_.empty();
  if (!is_sending_) return;
  const auto batch = waiting_.front();
  send(*batch, lifetime_.guard([this, send](bool is_stored) {
    if (!is_stored) {
      note_rare<"rows of the message history are kept for another attempt">();
      is_sending_ = false;
      return;
    }
    waiting_bytes_ -= memory_of(*waiting_.front());
    waiting_.pop_front();
    context_.loop.post(lifetime_.guard([this, send] { send_next(send); }));
  }));
}

// Returns whether the history topic exists. RocketMQ's tools also need a route to the trace topic.
bool DeliveryRecorder::create_topics() {
  if (context_.storage.is_importing()) return false;
  state::Proposals& tables = context_.storage.proposals();
  const auto create = [&](std::string_view name, std::int32_t permission) {
    if (tables.find_topic(name) != nullptr) return;
    protocol::TopicConfig config;
    config.topic_name = name;
    config.read_queue_nums = config.write_queue_nums = 1;
    config.perm = permission;
    tables.put_topics({std::move(config)}, {}, state::Proposals::For::kBroker);
  };
  create(state::kHistoryTopic, 0);
  create(context_.config.msg_trace_topic_name, protocol::kPermRead | protocol::kPermWrite);
  return tables.find_topic(state::kHistoryTopic) != nullptr;
}

void DeliveryRecorder::store(const HistoryBatch& batch, WhenStored done) {
  if (!context_.storage.accepting() || !create_topics()) return done(false);
  const std::string body = batch.encode();
  std::string properties;
  protocol::append_property(properties, protocol::property::kKeys, batch.keys());
  OutgoingMessage message;
  message.topic = state::kHistoryTopic;
  message.born_timestamp_ms = context_.clock.wall_ms();
  message.born_host = context_.store_host;
  message.body = body;
  message.properties = properties;
  message.kind = replog::AppendKind::kStoredAgain;  // maxMessageSize does not apply
  const auto appended = appender_.append(message);
  if (!appended && appended.error().code == ErrorCode::kInvalidArgument) {
    // The batch is larger than a log file, so another attempt would fail too.
    dropped_rows_ += batch.rows.size();
    if (!dropping_since_ms_ && !batch.rows.empty()) dropping_since_ms_ = batch.rows.front().time_ms;
    return done(true);
  }
  if (!appended) return done(false);
  appender_.when_committed(appended->end,
                           [done = std::move(done)](MessageAppender::Outcome outcome) mutable {
                             done(outcome == MessageAppender::Outcome::kCommitted);
                           });
}

}  // namespace gantry::broker
