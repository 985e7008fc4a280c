// SPDX-License-Identifier: Apache-2.0
// Requests for the HTTP port of a member (code 290005).
#include <array>

#include "broker/core/requests.h"
#include "broker/group/member_relay.h"

namespace gantry::broker {
namespace {

void on_ask_member(BrokerContext& context, Exchange& exchange,
                   const protocol::AskMemberHeader& header) {
  context.member_relay->ask(
      header, exchange.request().body, [late = exchange.late()](Result<http::Response> answer) {
        if (!answer) return late.reply(rpc::error_response(answer.error()));
        late.reply(
            body_response(std::move(answer->body)).with("status", std::int64_t{answer->status}));
      });
}

constexpr auto kRows = std::to_array<Row>({
    {protocol::RequestCode::kAskMember, typed<on_ask_member>,
     anybody_serves(needs::only_super_users)},
});

}  // namespace

std::span<const Row> member_requests() { return kRows; }

}  // namespace gantry::broker
