// SPDX-License-Identifier: Apache-2.0
// Requests for handling incidents. Apache RocketMQ fails them with
// kUnsupported.
#pragma once

#include "base/result.h"
#include "client/broker.h"
#include "protocol/incidents.h"

namespace gantry::client {

// `carried` is the record of a dead letter of another broker set. It replaces the header's offset.
Result<protocol::ResentLetter> resend_dead_letter(Broker broker,
                                                  const protocol::ResendDeadLetterHeader& letter,
                                                  std::string_view carried = {});
Result<protocol::TransactionList> open_transactions(Broker broker,
                                                    const protocol::TransactionsHeader& wanted);
Result<protocol::Trend> trend(Broker broker, const protocol::TrendsHeader& wanted);

}  // namespace gantry::client
