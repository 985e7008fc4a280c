// SPDX-License-Identifier: Apache-2.0
// Finds the stored message that a send repeats (docs/internals/adr/0043-deduplication.md). Log
// shard only.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/messaging/append/message_appender.h"
#include "broker/messaging/append/send_request.h"
#include "broker/messaging/context.h"
#include "broker/messaging/transaction/transactions.h"
#include "protocol/batch.h"
#include "storage/real_target.h"
#include "storage/store_writer.h"

namespace gantry::broker {

// A hash that is equal for all attempts to send a message. Distinct messages may collide.
struct MessageDigest {
  std::uint64_t value = 0;
  std::string_view idempotency_key;  // if set, it alone identifies the message
  std::string_view ignored{};        // the property names in the topic's dedup.ignore attribute

  // Returns nullopt if the client has given the message no id.
  static std::optional<MessageDigest> of(const protocol::TopicConfig& topic,
                                         const protocol::BatchItem& message);
  void append_to(std::string& properties) const;
};

// The stored message that a send repeats, as the response to that send describes it.
struct OriginalMessage {
  LogPosition position;
  protocol::RecordHost store_host;
  std::int32_t queue_id = 0;  // for a delayed, timer or half message, the queue of its delivery
  QueueOffset queue_offset;
  bool is_half = false;
  std::string uniq_key;
  std::string recall_handle{};  // set only for a timer message
};

class Deduplicator {
 public:
  Deduplicator(MessagingContext& context, storage::StoreWriter& writer, Transactions& transactions);

  // Starts loading the digest's hash table slot into the CPU cache, to speed up a later find().
  void prefetch(const MessageDigest& digest) const;
  // Returns the stored message that `message` repeats, or nullopt if the message is new. The
  // original may be uncommitted. Leader only.
  std::expected<std::optional<OriginalMessage>, SendRefusal> find(
      std::string_view topic, const protocol::BatchItem& message, const MessageDigest& digest);
  // Counts a resend of `original`. If it is a half message, the producer's local transaction starts
  // only after this resend. The transaction check is therefore postponed.
  void note_duplicate(const OriginalMessage& original);
  void add(const MessageDigest& digest, const Appended& appended);

  // How far back duplicates are recognized: dedupWindow, or less if the dedup index is full.
  std::int64_t real_window_ms() const;
  std::uint64_t duplicates() const { return duplicates_; }

 private:
  bool has_candidates(const MessageDigest& digest);
  std::expected<std::optional<protocol::RecordView>, SendRefusal> read(LogPosition position);
  bool still_counts(std::string_view topic, const protocol::RecordView& original) const;
  std::int64_t store_time_ms() const;
  void expire();

  MessagingContext& context_;
  storage::StoreWriter& writer_;
  Transactions& transactions_;
  std::vector<LogPosition> candidates_;
  // For each record that is being loaded: when it was first found not to be in memory.
  std::map<LogPosition, std::int64_t> missing_since_us_;
  std::uint64_t duplicates_ = 0;
  std::unique_ptr<runtime::Timer> timer_;
};

// Returns the topic and queue that the client addressed, even if the record is stored in a system
// topic until its delivery.
storage::RealTarget sent_to(const protocol::RecordView& record);

}  // namespace gantry::broker
