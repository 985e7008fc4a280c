// SPDX-License-Identifier: Apache-2.0
// Handles the requests of the message history.
#include "broker/frontend/remoting/answers.h"
#include "broker/frontend/remoting/requests.h"
#include "protocol/message_history.h"

namespace gantry::broker {
namespace {

Refusal history_needs_leader() {
  return {protocol::ResponseCode::kServiceNotAvailable, Cause::kNoLeader,
          "service not available now: this broker is not the leader, or cannot write"};
}

// A follower does not forward this request. A slow trace would exceed the forwarding timeout, which
// closes the connection that all forwarded requests share.
void on_trace(RemotingContext& context, Exchange& exchange, const protocol::TraceHeader& header) {
  if (!context.storage.leading()) return reply(exchange, history_needs_leader());
  context.messaging.tracer.trace(
      {std::string(header.key), std::string(header.topic), std::string(header.group),
       LogPosition(std::max<std::int64_t>(header.below, 0)), context.access.topic_check(exchange)},
      [late = exchange.late()](const auto& traces) { late.reply(json_or_refusal(traces)); });
}

void on_explain(RemotingContext& context, Exchange& exchange,
                const protocol::ExplainGroupHeader& header) {
  answer_from_log(
      context, exchange,
      [&context, group = std::string(header.group),
       may = context.access.topic_check(exchange)](LogLookup& lookup) {
        return body_response(context.messaging.explainer.explain(lookup, group, may).to_json());
      },
      BucketUse::kNever);
}

void on_report_history(RemotingContext& context, Exchange& exchange) {
  const auto batch = HistoryBatch::decode(exchange.request().body);
  if (!batch) {
    return exchange.reply(protocol::ResponseCode::kInvalidParameter, Cause::kMalformedRequest,
                          batch.error().message);
  }
  context.messaging.deliveries.store(*batch, [late = exchange.late()](bool is_stored) {
    late.reply(is_stored ? body_response({}) : response_of(history_needs_leader()));
  });
}

constexpr auto kHistoryRows = std::to_array<Row>({
    {protocol::RequestCode::kTraceMessage, typed<on_trace>,
     anybody_serves(needs::all_of<needs::topic<"topic", access::kGet>,
                                  needs::group<"consumerGroup", access::kGet>>)},
    {protocol::RequestCode::kExplainGroup, typed<on_explain>,
     administration(needs::group<"consumerGroup", access::kGet>)},
    {protocol::RequestCode::kReportHistory, on_report_history, {.frequent = true}},
});

}  // namespace

std::span<const Row> history_requests() { return kHistoryRows; }

}  // namespace gantry::broker
