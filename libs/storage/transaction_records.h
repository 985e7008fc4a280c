// SPDX-License-Identifier: Apache-2.0
// What records say about transactions (docs/internals/adr/0010-transactions.md). Pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/types.h"
#include "protocol/record.h"
#include "state/transaction_table.h"

namespace gantry::storage {

inline constexpr std::int32_t kTransactionQueue = 0;            // of the half and the op topic
inline constexpr std::string_view kRemoveTransactionTag = "d";  // of an op record

// The transaction that a half message opens; nullopt: the record is none. A half message that names
// no target is none either: nothing could become of it.
std::optional<state::OpenTransaction> opened_by(const protocol::RecordView& record);

// The queue offsets that an op record of Apache RocketMQ names; empty: the record is none.
std::vector<QueueOffset> ended_by(const protocol::RecordView& record);

// The body of an op record.
std::string op_body(const std::vector<QueueOffset>& halves);

// CHECK_IMMUNITY_TIME_IN_SECONDS of a half message in milliseconds; -1: none, or no number.
std::int64_t immunity_ms(std::string_view properties);

// The half message's properties without checksum, with TRANSACTION_CHECK_TIMES; as they are if that
// would make them too long.
std::string properties_with_checks(const protocol::RecordView& half, std::int32_t checks);

}  // namespace gantry::storage
