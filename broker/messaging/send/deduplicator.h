// SPDX-License-Identifier: Apache-2.0
// Finds the stored message that a send repeats (docs/adr/0043-deduplication.md). Log shard only.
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

namespace gantry::broker {

// Equal for all attempts to send a message. Distinct messages may have equal ones too.
struct MessageDigest {
  std::uint64_t value = 0;
  std::string_view idempotency_key;  // if set, it alone identifies the message
  // Includes the ignored properties. Earlier releases stored this one.
  std::uint64_t of_everything = value;
  std::string_view ignored{};  // the topic's dedup.ignore

  // nullopt: the client has given the message no id.
  static std::optional<MessageDigest> of(const protocol::TopicConfig& topic,
                                         const protocol::BatchItem& message);
  void append_to(std::string& properties) const;
};

class Deduplicator {
 public:
  Deduplicator(MessagingContext& context, Transactions& transactions);

  // Speeds up find() if other work comes between the two calls.
  void prefetch(const MessageDigest& digest) const;
  // Leader only. The original may not be committed yet. It is valid until the next call into the
  // log. nullopt: the message is new.
  using Original = std::expected<std::optional<protocol::RecordView>, SendRefusal>;
  Original find(std::string_view topic, const protocol::BatchItem& message,
                const MessageDigest& digest);
  // False: find() will say that the message is new.
  bool has_candidates(const MessageDigest& digest);
  // A retry is acknowledged with the result of `original`.
  void note_duplicate(const protocol::RecordView& original);
  void add(const MessageDigest& digest, const Appended& appended);

  // Less than dedupWindow while the window is full.
  std::int64_t real_window_ms() const;
  std::uint64_t duplicates() const { return duplicates_; }

 private:
  Original read(LogPosition position);
  bool still_counts(std::string_view topic, const protocol::RecordView& original) const;
  std::int64_t store_time_ms() const;
  void expire();

  MessagingContext& context_;
  Transactions& transactions_;
  std::vector<LogPosition> candidates_;
  std::map<LogPosition, std::int64_t> missing_since_us_;  // of records that are being fetched
  std::uint64_t duplicates_ = 0;
  std::unique_ptr<runtime::Timer> timer_;
};

// The topic and queue to which a client has sent the record, which may wait in a system topic.
storage::RealTarget sent_to(const protocol::RecordView& record);

}  // namespace gantry::broker
