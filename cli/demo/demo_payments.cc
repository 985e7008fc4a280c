// SPDX-License-Identifier: Apache-2.0
#include "cli/demo/demo_payments.h"

#include <fmt/core.h>

#include <utility>

#include "client/send_request.h"
#include "protocol/properties.h"
#include "protocol/record.h"
#include "protocol/request_fields.h"
#include "protocol/request_headers.h"

namespace gantry::cli {

DemoPayments::DemoPayments(client::Broker broker, std::uint32_t random)
    : broker_(std::move(broker)), ids_({.ip = {127, 0, 0, 1}}, 0, random) {}

Result<void> DemoPayments::pay(std::int64_t order, std::int64_t now_ms) {
  client::OutgoingMessage payment;
  payment.topic = kTopic;
  payment.keys = {fmt::format("order-{}", order)};
  payment.body = fmt::format(R"({{"order":{},"method":"bank transfer"}})", order);
  const std::string_view id = ids_.next(now_ms);
  auto properties = GANTRY_TRY(client::property_text(payment, id));
  protocol::append_property(properties, protocol::property::kTranMsg, "true");
  protocol::append_property(properties, protocol::property::kProducerGroup, kGroup);
  const protocol::MessageQueue queue{kTopic, "", 0};
  const auto response =
      GANTRY_TRY(broker_.ask(client::send_request(payment, properties, queue, kGroup, now_ms)));
  const auto receipt = GANTRY_TRY(client::parse_send_answer(response, queue, "the broker"));
  const auto half = protocol::decode_message_id(receipt.offset_message_id);
  if (!half)
    return make_error(ErrorCode::kCorrupt, "the broker has returned an invalid message id");

  const protocol::EndTransactionHeader header{.producer_group = kGroup,
                                              .half_offset = receipt.queue_offset,
                                              .half_position = half->position.v,
                                              .how = protocol::sys_flag::kTransactionCommit,
                                              .message_id = id};
  auto previous =
      std::exchange(commit_, make_request(protocol::RequestCode::kEndTransaction, header));
  if (previous) GANTRY_TRY(broker_.ask(*std::move(previous)));
  return {};
}

}  // namespace gantry::cli
