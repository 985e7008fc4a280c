// SPDX-License-Identifier: Apache-2.0
// What a record does beside bringing its message: it delivers a delayed message or a
// timer, writes a timer again, or ends a transaction. Applying the record takes the step, so
// message and progress are never apart. Or it leads to the message before it in a lite topic. The
// step stands in the record's preparedTransactionOffset, which clients cannot set
// (docs/internals/adr/0002-delay-step-in-record-field.md, 0010-transactions.md, 0017-timers.md,
// 0020-lite-topics.md). Pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

#include "base/types.h"
#include "protocol/record.h"

namespace gantry::storage {

struct DelayStep {
  std::int32_t level = 0;
  QueueOffset scheduled;  // of the delivered message in SCHEDULE_TOPIC_XXXX, queue level - 1
  bool operator==(const DelayStep&) const = default;
};
// Ends the transaction. On a half message, it moves the transaction to that record.
struct TransactionStep {
  LogPosition half;  // of the half message's record
  bool operator==(const TransactionStep&) const = default;
};
struct TimerStep {
  // Of the delivered message's record in rmq_sys_wheel_timer. A postponed timer is delivered to
  // that topic again.
  LogPosition timer;
  bool operator==(const TimerStep&) const = default;
};
struct TimerMove {
  LogPosition from;  // of the record in rmq_sys_wheel_timer that this one takes the place of
  bool operator==(const TimerMove&) const = default;
};
struct LiteLink {
  LogPosition previous;  // of the record of the message before it
  bool operator==(const LiteLink&) const = default;
};
using RecordStep =
    std::variant<std::monostate, DelayStep, TransactionStep, TimerStep, TimerMove, LiteLink>;

std::int64_t to_field(const RecordStep& step);
// None in what Apache RocketMQ stores there: 0, or the position of a half message.
RecordStep step_in(std::int64_t field);

// In the record that `out` ends with: as RocketMQ stores that field, clients see 0 in it, or the
// half message's position in a committed message of a transaction.
void hide_step(std::string& out, const protocol::RecordView& last);
// Appends a record as clients get it.
inline void append_served(std::string& out, const protocol::RecordView& record) {
  out.append(record.bytes);
  if (record.prepared_transaction_offset != 0) hide_step(out, record);
}
inline void append_served(std::string& out, std::string_view bytes) {
  if (const auto record = protocol::decode_record(bytes)) append_served(out, *record);
}

}  // namespace gantry::storage
