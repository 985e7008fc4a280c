// SPDX-License-Identifier: Apache-2.0
// A step is a state change that a message's record carries: it delivers a delayed message or a
// timer, moves a timer, or ends a transaction. Applying the record takes the step, so both happen
// atomically. A step can also be a link to the previous message of a lite topic. It is stored in
// the record's preparedTransactionOffset, which clients cannot set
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
  // The position of the delivered timer's record in rmq_sys_wheel_timer. A postponed timer is
  // delivered to that topic again.
  LogPosition timer;
  bool operator==(const TimerStep&) const = default;
};
struct TimerMove {
  LogPosition from;  // the record in rmq_sys_wheel_timer that this one replaces
  bool operator==(const TimerMove&) const = default;
};
struct LiteLink {
  LogPosition previous;  // the record of the lite topic's previous message
  bool operator==(const LiteLink&) const = default;
};
using RecordStep =
    std::variant<std::monostate, DelayStep, TransactionStep, TimerStep, TimerMove, LiteLink>;

std::int64_t to_field(const RecordStep& step);
// Returns no step for the values that Apache RocketMQ stores: 0, or a half message's position.
RecordStep step_in(std::int64_t field);

// Rewrites the field in the last record of `out` to the value that RocketMQ would store: the half
// message's position in a committed transactional message, and otherwise 0.
void hide_step(std::string& out, const protocol::RecordView& last);
// Appends a record in the form that clients receive.
inline void append_served(std::string& out, const protocol::RecordView& record) {
  out.append(record.bytes);
  if (record.prepared_transaction_offset != 0) hide_step(out, record);
}
inline void append_served(std::string& out, std::string_view bytes) {
  if (const auto record = protocol::decode_record(bytes)) append_served(out, *record);
}

}  // namespace gantry::storage
