// SPDX-License-Identifier: Apache-2.0
// Reads and resolves the transactions that a broker set has discarded. Their messages stay in
// TRANS_CHECK_MAX_TIME_TOPIC even if they are reopened or ended later; those are left out.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "client/broker.h"
#include "client/message.h"
#include "state/transaction_table.h"

namespace gantry::cli {

struct DiscardedTransactions {
  std::vector<client::Message> messages;  // without their bodies; the oldest first
  std::int64_t unread = 0;                // older messages that were not examined
};

// Examines the newest `read_max` messages.
Result<DiscardedTransactions> read_discarded(client::Broker leader, const std::string& broker_set,
                                             std::int64_t read_max = INT64_MAX);
// See storage::place_of_discarded().
state::HalfPlace first_half_of(const client::Message& discarded);

Result<void> reopen_transaction(client::Broker broker, const client::Message& discarded);
// `position` and `offset` are those of a half message.
Result<void> roll_back_transaction(client::Broker broker, std::string_view producer_group,
                                   std::string_view id, std::int64_t position, std::int64_t offset);

}  // namespace gantry::cli
