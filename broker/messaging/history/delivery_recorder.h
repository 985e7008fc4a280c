// SPDX-License-Identifier: Apache-2.0
// Records deliveries and their outcomes for the message history (ADR 0053). Rows collect in memory
// and reach the log about once a second. Nothing waits for that. Log shard only.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <unordered_map>

#include "base/lifetime.h"
#include "broker/messaging/append/message_appender.h"
#include "broker/messaging/history/history_batch.h"

namespace gantry::broker {

class DeliveryRecorder final : private LifecycleListener, private state::StateMachine::Listener {
 public:
  using WhenStored = std::move_only_function<void(bool is_stored)>;

  DeliveryRecorder(MessagingContext& context, MessageAppender& appender);
  ~DeliveryRecorder() override;

  // Whether deliveries of any topic can be recorded. Callers skip their work if not.
  bool is_active() const { return context_.config.message_history || !overrides_.empty(); }
  // Whether deliveries from this topic, lite topic or light message queue are recorded.
  bool records(std::string_view queue) const;

  // Adds rows for one group and queue, unless they are not recorded. It keeps views of the names,
  // and must not outlive the event loop task.
  class Rows {
   public:
    Rows(DeliveryRecorder& recorder, std::string_view group, std::string_view topic,
         std::int32_t queue_id, std::string_view client = {});
    // Ignores an empty range.
    void add(HistoryKind kind, QueueOffset from, QueueOffset to, std::int64_t value = 0);

   private:
    friend class DeliveryRecorder;
    DeliveryRecorder& recorder_;
    const std::string_view group_, topic_, client_;
    const std::int32_t queue_id_;
    const bool is_recorded_;
    const std::int64_t now_ms_;
    std::uint64_t batch_ = 0;  // `source_` is valid while this equals the recorder's batch_number_
    std::uint32_t source_ = 0;
  };

  // Commits a consumer offset, and records which messages it has passed.
  state::OffsetManager::CommitResult commit(std::string_view group, std::string_view topic,
                                            std::int32_t queue_id, QueueOffset offset,
                                            bool is_reset = false);
  // Call it before an administrator's reset takes effect.
  void note_reset(std::string_view group, std::string_view topic, std::int32_t queue_id,
                  QueueOffset to);

  // Appends a batch to the log, which fails on a follower. `done` runs after the commit.
  void store(const HistoryBatch& batch, WhenStored done);
  // Passes the waiting batches to `send`, one after the other, until one fails. A batch that failed
  // might have been stored nevertheless, so readers must expect duplicates.
  using Send = std::function<void(const HistoryBatch&, WhenStored)>;
  void flush(Send send);
  // The batches that might not be in the log yet.
  const std::deque<std::shared_ptr<const HistoryBatch>>& unstored();
  std::uint64_t dropped_rows() const { return dropped_rows_; }
  bool is_dropping() const { return dropping_since_ms_.has_value(); }

 private:
  // The newest row of a source and kind. An adjacent range extends it until `until_ms`.
  struct OpenRow {
    std::size_t index = 0;
    std::int64_t until_ms = 0;
  };

  void on_started() override;
  void on_leading(Term term) override;
  void on_stopping() override;
  void on_topics_changed(std::span<const std::string> names) override;
  void on_reload() override;

  bool marks_gaps() const;
  void read_attribute(std::string_view topic);
  std::uint32_t find_source(const Rows& rows);
  void add_gap(HistoryKind kind, std::int64_t from_ms, std::int64_t to_ms);
  void seal();
  void send_next(Send send);
  bool create_topics();

  MessagingContext& context_;
  MessageAppender& appender_;
  StringMap<bool> overrides_;  // the topics that have the attribute message.history
  std::size_t topics_turned_on_ = 0;
  HistoryBatch open_;
  std::uint64_t batch_number_ = 1;
  std::unordered_map<std::uint64_t, std::uint32_t> sources_by_hash_;
  // Guesses by queue id, which save hashing the names. They can be outdated.
  std::array<std::uint32_t, 64> recent_sources_{};
  std::vector<std::array<OpenRow, 8>> open_rows_;  // by source and kind
  std::deque<std::shared_ptr<const HistoryBatch>> waiting_;
  std::size_t waiting_bytes_ = 0;
  bool is_sending_ = false;
  std::optional<std::int64_t> dropping_since_ms_, unreported_start_ms_;
  std::uint64_t dropped_rows_ = 0;
  std::unique_ptr<runtime::Timer> timer_;
  Lifetime lifetime_;
};

}  // namespace gantry::broker
