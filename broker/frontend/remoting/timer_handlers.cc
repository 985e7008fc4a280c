// SPDX-License-Identifier: Apache-2.0
// Handles requests that read the checkpoint and counts of timer messages, or recall such a message.
#include <array>
#include <utility>

#include "broker/frontend/remoting/answers.h"
#include "broker/frontend/remoting/requests.h"
#include "broker/messaging/schedule/timer_delivery.h"

namespace gantry::broker {
namespace {

using protocol::RequestCode;

void on_checkpoint(RemotingContext& context, Exchange& exchange) {
  exchange.reply(body_response(context.messaging.timers.checkpoint().encode()));
}

void on_metrics(RemotingContext& context, Exchange& exchange) {
  context.messaging.timers.census().ask([late = exchange.late()](const auto& metrics) {
    if (metrics) return late.reply(body_response(metrics->to_json()));
    late.reply(response_of(metrics.error()));
  });
}

void on_recall(RemotingContext& context, Exchange& exchange, const protocol::RecallHeader& header) {
  context.messaging.timers.recall(
      header.topic, header.handle,
      [&context, late = exchange.late()](std::expected<std::string, Refusal> recalled) mutable {
        protocol::Command response =
            recalled ? body_response({}) : response_of(std::move(recalled.error()));
        if (recalled) response.with("msgId", *recalled);
        response.with("MSG_REGION", context.config.region_id);
        late.reply(std::move(response));
      });
}

constexpr auto kRows = std::to_array<Row>({
    {RequestCode::kGetTimerCheckPoint, on_checkpoint, administration(needs::cluster<access::kGet>)},
    {RequestCode::kGetTimerMetrics, on_metrics, administration(needs::every_topic<access::kList>)},
    {RequestCode::kRecallMessage, typed<on_recall>,
     leader_serves(needs::topic<"topic", access::kPub>)},
});

}  // namespace

std::span<const Row> timer_requests() { return kRows; }

}  // namespace gantry::broker
