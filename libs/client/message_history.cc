// SPDX-License-Identifier: Apache-2.0
#include "client/message_history.h"

#include "client/broker_calls.h"

namespace gantry::client {

Result<protocol::MessageTraces> trace_message(Broker broker, const protocol::TraceHeader& wanted) {
  const auto response =
      GANTRY_TRY(broker.ask(make_request(protocol::RequestCode::kTraceMessage, wanted)));
  return protocol::MessageTraces::from_json(response.body);
}

Result<protocol::GroupExplanation> explain_group(Broker broker, std::string_view group) {
  const auto response = GANTRY_TRY(broker.ask(
      make_request(protocol::RequestCode::kExplainGroup, protocol::ExplainGroupHeader{group})));
  return protocol::GroupExplanation::from_json(response.body);
}

}  // namespace gantry::client
