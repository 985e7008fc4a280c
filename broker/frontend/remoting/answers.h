// SPDX-License-Identifier: Apache-2.0
// Converts the results of services to remoting responses.
#pragma once

#include <expected>
#include <functional>
#include <string>
#include <utility>

#include "broker/common/log_lookup.h"
#include "broker/common/refusal.h"
#include "broker/control/context.h"
#include "broker/messaging/queue/stored_record.h"
#include "remoting/exchange.h"

namespace gantry::broker {

inline protocol::Command response_of(Refusal refusal) {
  return remoting::response(refusal.code, refusal.cause, std::move(refusal.remark));
}

inline void reply(remoting::Exchange& exchange, Refusal refusal) {
  exchange.reply(response_of(std::move(refusal)));
}

// `body` is sent only on success.
inline WhenDone reply_later(const remoting::Exchange& exchange, std::string body = {}) {
  return [late = exchange.late(), body = std::move(body)](Verdict verdict) mutable {
    if (verdict) return late.reply(remoting::body_response(std::move(body)));
    late.reply(response_of(std::move(verdict).error()));
  };
}

template <class Body>
protocol::Command json_or_refusal(const std::expected<Body, Refusal>& result) {
  if (result) return remoting::body_response(result->to_json());
  return response_of(result.error());
}

// Responds with the result of `answer`. If it needs records that are not in memory, loads them and
// calls it again. `answer` must not refer to the request, which can be gone by then.
inline void answer_from_log(BrokerContext& context, remoting::Exchange& exchange,
                            std::move_only_function<protocol::Command(LogLookup&)> answer,
                            BucketUse use = BucketUse::kIfAvailable) {
  auto pass = [late = exchange.late(), answer = std::move(answer)](LogLookup& lookup) mutable {
    if (lookup.failure()) return late.reply(response_of(bucket_failure(*lookup.failure())));
    protocol::Command response = answer(lookup);
    if (lookup.complete()) late.reply(std::move(response));
  };
  look_up_messages(context, std::move(pass), use);
}

}  // namespace gantry::broker
