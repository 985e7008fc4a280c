// SPDX-License-Identifier: Apache-2.0
// Handles the requests with which orderly consumers lock and unlock queues.
#include <array>
#include <utility>

#include "broker/frontend/remoting/answers.h"
#include "broker/frontend/remoting/requests.h"
#include "broker/messaging/lock/lock_service.h"
#include "protocol/lock_batch.h"

namespace gantry::broker {
namespace {

using protocol::RequestCode;
using protocol::ResponseCode;

Result<QueuesOfClient> read_queues(const Exchange& exchange) {
  auto body = GANTRY_TRY(protocol::LockBatchRequest::from_json(exchange.request().body));
  if (body.client_id.empty()) return make_error(ErrorCode::kInvalidArgument, "clientId is empty");
  return QueuesOfClient{std::move(body.consumer_group), std::move(body.client_id),
                        std::move(body.mq_set)};
}

void on_lock(RemotingContext& context, Exchange& exchange) {
  const auto wanted = read_queues(exchange);
  if (!wanted)
    return exchange.reply(ResponseCode::kSystemError, Cause::kMalformedRequest,
                          wanted.error().message);
  context.messaging.locks.lock(*wanted, [late = exchange.late()](const auto& held) {
    if (!held) return late.reply(response_of(held.error()));
    const protocol::LockBatchResponse body{.lock_ok_mq_set = *held};
    late.reply(body_response(body.to_json()));
  });
}

void on_unlock(RemotingContext& context, Exchange& exchange) {
  const auto held = read_queues(exchange);
  if (!held)
    return exchange.reply(ResponseCode::kSystemError, Cause::kMalformedRequest,
                          held.error().message);
  context.messaging.locks.unlock(*held, reply_later(exchange));
}

constexpr auto kRows = std::to_array<Row>({
    {RequestCode::kLockBatchMq, on_lock, leader_serves(needs::lock_queues)},
    {RequestCode::kUnlockBatchMq, on_unlock, leader_serves(needs::lock_queues)},
});

}  // namespace

std::span<const Row> lock_requests() { return kRows; }

}  // namespace gantry::broker
