// SPDX-License-Identifier: Apache-2.0
// Puts a message into the log: decides queue offset, position and store time, encodes the record in
// place, and tells when it is committed. Used by sends, send-backs, delay delivery and dead
// letters. Log shard only.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "base/recycling.h"
#include "base/result.h"
#include "broker/common/refusal.h"
#include "broker/common/stats.h"
#include "broker/messaging/append/lite_places.h"
#include "broker/messaging/append/prepared_send.h"
#include "broker/messaging/context.h"
#include "replog/commit_queue.h"
#include "storage/record_step.h"

namespace gantry::broker {

struct OutgoingMessage {
  std::string_view topic;
  std::int32_t queue_id = 0;
  std::int32_t flag = 0;
  std::int32_t sys_flag = 0;
  std::int64_t born_timestamp_ms = 0;
  protocol::RecordHost born_host;
  std::int32_t reconsume_times = 0;
  storage::RecordStep step{};
  std::string_view body;
  // Encoded as in a record: name, 0x01, value, 0x02 for each property.
  std::string_view properties;
  MessageType type = MessageType::kNormal;
  std::string_view lite{};  // the message's lite topic, or empty
  // Validated names of light message queues, separated by commas. If set, `lite` is ignored.
  std::string_view light_queues{};
  replog::AppendKind kind = replog::AppendKind::kMessage;
  // The record's store time; defaults to the log's store_time_ms(). It must not be earlier than the
  // previous record's.
  std::optional<std::int64_t> store_ms{};
};

// Builds a message for appending `record` again. The caller sets `topic`, `queue_id` and `step`.
// The result points into `record`, so copy the record out of the log first.
OutgoingMessage written_again(const protocol::RecordView& record);

// Sets `message.lite` and `message.light_queues` from the properties of a delayed, timer or
// transactional message that is now being delivered.
void restore_further_queues(const MessagingContext& context, OutgoingMessage& message);

// Whether the properties, plus the checksum property, are within a record's size limit.
inline bool properties_fit(std::string_view properties) {
  return properties.size() + protocol::kCrcPropertyBytes <= protocol::kPropertiesBytesMax;
}
// Returns the bits of a client's sysFlag that are stored.
inline std::int32_t stored_sys_flag(std::int32_t sys_flag) {
  return sys_flag & protocol::sys_flag::kClientMask & ~protocol::sys_flag::kTransactionMask;
}

using LogPositions = std::vector<LogPosition, RecyclingAllocator<LogPosition>>;

struct Appended {
  LogPosition position;
  LogPosition end;
  QueueOffset queue_offset;
  std::int64_t store_ms = 0;
};

// Converts an append error into the response that RocketMQ would give.
Refusal put_failure(const Error& error);

class MessageAppender final : private LifecycleListener, private storage::CommitObserver {
 public:
  enum class Outcome : std::uint8_t { kCommitted, kFlushTimeout, kStopped };
  // Runs once. kFlushTimeout means that syncFlushTimeout has passed; the message might still
  // commit. kStopped means that the broker has stopped or lost leadership.
  using OnCommit = std::move_only_function<void(Outcome)>;

  MessageAppender(MessagingContext& context, LitePlaces& places, replog::LogAppender log,
                  index::QueueStore& queues);
  ~MessageAppender() override;

  Result<Appended> append(const OutgoingMessage& message);
  // Stamps and appends the `messages` that follow a PreparedSend, and adds their positions to
  // `positions`. Returns the first queue offset. Returns nullopt if the log does not accept them
  // all, and then appends none.
  std::optional<QueueOffset> append(const PreparedSend& send, std::string_view messages,
                                    std::string_view topic, std::int64_t store_ms,
                                    LogPositions& positions);
  // An upper bound of the record's size, or the error that append() would return. Stores nothing.
  Result<std::size_t> check(const OutgoingMessage& message);
  // Succeeds if the log accepts records of `total` bytes now, none of them larger than `largest`.
  Result<void> ensure_capacity(std::size_t largest, std::size_t total) {
    return log_.ensure_capacity(largest, total, replog::AppendKind::kMessage);
  }
  // Runs `done` when the log is committed up to `end`, which may be at once. `end` must not
  // decrease from one call to the next.
  void when_committed(LogPosition end, OnCommit done);
  std::size_t waiting() const { return waiters_.size(); }

 private:
  // Calls all pending commit callbacks with kStopped.
  void on_following() override;
  void on_stopped() override { on_following(); }
  struct Waiter {
    std::int64_t since_us;
    OnCommit done;
  };
  void on_committed(LogPosition position) override;
  void sweep_timeouts();

  Result<Appended> append_lite(OutgoingMessage message);
  Result<Appended> append_light(OutgoingMessage message);

  MessagingContext& context_;
  LitePlaces& places_;
  replog::LogAppender log_;
  index::QueueStore& queues_;
  std::string lite_properties_;  // scratch buffer
  replog::CommitQueue<Waiter> waiters_;
  std::unique_ptr<runtime::Timer> timer_;
};

}  // namespace gantry::broker
