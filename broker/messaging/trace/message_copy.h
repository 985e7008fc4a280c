// SPDX-License-Identifier: Apache-2.0
// A message is stored several times in its life: while it waits for a timer or a transaction, in
// its topic, for each retry, and as a dead letter. A MessageCopy describes one of these records.
#pragma once

#include <string>
#include <vector>

#include "broker/messaging/context.h"

namespace gantry::broker {

struct QueuePlace {
  std::string queue;  // a topic, a lite topic or a light message queue
  std::int32_t queue_id = 0;
  QueueOffset offset;
};

struct MessageCopy {
  enum class Kind : std::uint8_t { kQueued, kDelayed, kRecall, kHalf, kDiscarded };

  // Reads from the current state whether the copy is pending.
  MessageCopy(const MessagingContext& context, const protocol::RecordView& record);

  std::string_view property(std::string_view name) const;
  bool has_id_or_key(std::string_view word) const;
  bool is_retry_or_dead_letter() const { return destination != origin; }

  Kind kind = Kind::kQueued;
  std::string id, offset_id;
  std::string origin;       // the topic to which the producer sent the message
  std::string destination;  // the topic in which consumers get this copy
  std::string properties, born_host;
  std::vector<QueuePlace> places;  // only for kQueued; the first is in `destination`
  LogPosition position;
  LogPosition send_order;  // differs from `position` for a timer or recall that was moved
  std::int64_t store_ms = 0, born_ms = 0, due_ms = 0, body_bytes = 0;
  std::int32_t retries = 0, checks = 0;
  bool is_pending = false;  // it waits for its time or its transaction
  bool is_of_transaction = false;
};

// Formats a duration as "250 ms", "10 s", "5 min" or "3 h".
std::string duration_text(std::int64_t ms);
// Shortens a user's text for a sentence, at a character boundary.
std::string excerpt(std::string_view text);

}  // namespace gantry::broker
