// SPDX-License-Identifier: Apache-2.0
// Handles the requests that end a transaction or resume its checks.
#include <fmt/core.h>

#include <array>
#include <utility>

#include "base/ascii.h"
#include "broker/frontend/auth/access_control.h"
#include "broker/frontend/remoting/answers.h"
#include "broker/frontend/remoting/requests.h"
#include "broker/messaging/transaction/transactions.h"
#include "protocol/message_id.h"
#include "protocol/record.h"
#include "state/level_errors.h"

namespace gantry::broker {
namespace {

using protocol::RequestCode;
using protocol::ResponseCode;

void on_end(RemotingContext& context, Exchange& exchange,
            const protocol::EndTransactionHeader& header) {
  EndRequest request{.producer_group = std::string(header.producer_group),
                     .message_id = std::string(header.message_id),
                     .half = LogPosition(header.half_position),
                     .half_offset = QueueOffset(header.half_offset),
                     .from_check = header.from_check,
                     .check = context.access.topic_check(exchange)};
  switch (header.how) {
    case 0:
      // The producer does not know the outcome yet, so a transaction check will ask it later. Like
      // RocketMQ, the broker sends no response. A remark says that the producer's check has failed,
      // for example while its database is down. Such a check does not count.
      if (!exchange.request().remark.value_or("").empty()) request.from_check = false;
      return context.messaging.transactions.note_undecided(request);
    case protocol::sys_flag::kTransactionCommit:
      request.how = TransactionEnd::kCommit;
      break;
    case protocol::sys_flag::kTransactionRollback:
      request.how = TransactionEnd::kRollback;
      break;
    default:
      return exchange.reply(ResponseCode::kSystemError, Cause::kMalformedRequest,
                            fmt::format("commitOrRollback field wrong: {}", header.how));
  }
  context.messaging.transactions.end(std::move(request), reply_later(exchange));
}

void on_resume(RemotingContext& context, Exchange& exchange,
               const protocol::ResumeTransactionHeader& header) {
  const auto id = protocol::decode_message_id(header.message_id);
  if (!id) {
    return exchange.reply(ResponseCode::kSystemError, Cause::kMalformedRequest,
                          fmt::format("msgId {} is not an offset message id", header.message_id));
  }
  // `gantry transaction reopen` promises that a repeat publishes nothing twice. mqadmin does not.
  const std::int32_t level = context.storage.state().feature_level();
  if (level < state::kSafeDefaultsLevel && is_true(exchange.request().ext.get("once"))) {
    return exchange.reply(
        ResponseCode::kSystemError, Cause::kOldMember,
        state::level_too_low("reopening a transaction", state::kSafeDefaultsLevel, level));
  }
  context.messaging.transactions.resume(id->position, context.access.topic_check(exchange),
                                        reply_later(exchange));
}

constexpr auto kRows = std::to_array<Row>({
    // The handler requires Pub on the half message's own topic. The request's topic says nothing:
    // clients omit it, or repeat the system topic of the check.
    {RequestCode::kEndTransaction, typed<on_end>, leader_serves(needs::nothing)},
    {RequestCode::kResumeCheckHalfMessage, typed<on_resume>,
     administration(needs::topic_or_cluster<"topic", access::kUpdate>)},
});

}  // namespace

std::span<const Row> transaction_requests() { return kRows; }

}  // namespace gantry::broker
