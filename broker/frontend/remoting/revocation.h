// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>
#include <utility>

#include "broker/frontend/remoting/answers.h"
#include "broker/frontend/remoting/requests.h"
#include "broker/messaging/pop/pop_request.h"

namespace gantry::broker {

// Wraps the callback of a pop. If the user has lost access when the response is due, the client
// gets an error instead. The callback then returns false, which releases the pop's messages.
inline OnPopped unless_revoked(const RemotingContext& context, Exchange& exchange,
                               std::string_view topic, std::string_view group, OnPopped respond) {
  auto check = context.access.revocation_check(exchange, topic, group);
  if (!check) return respond;
  return [respond = std::move(respond), check = std::move(check),
          late = exchange.late()](const PopResponse& response) mutable {
    auto verdict = check();
    if (verdict) return respond(response);
    late.reply(response_of(std::move(verdict).error()));
    return false;
  };
}

}  // namespace gantry::broker
