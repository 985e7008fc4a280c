// SPDX-License-Identifier: Apache-2.0
// The reason for rejecting a request. The code is RocketMQ's, whatever protocol the client speaks,
// and tells the client what to do. The cause explains the problem to a person.
#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "base/result.h"
#include "errors/cause.h"
#include "protocol/codes.h"

namespace gantry::broker {

struct Refusal {
  protocol::ResponseCode code;
  Cause cause;
  std::string remark;
};

inline std::unexpected<Refusal> refuse(protocol::ResponseCode code, Cause cause,
                                       std::string remark) {
  return std::unexpected<Refusal>({code, cause, std::move(remark)});
}

// Reports an error that has no specific response code as SYSTEM_ERROR.
inline Refusal refusal_of(const Error& error) {
  return {protocol::ResponseCode::kSystemError, cause_of(error), error.message};
}

// Reports a failed read of offloaded messages as SYSTEM_BUSY, so that clients try again.
inline Refusal bucket_failure(const Error& error) {
  return {protocol::ResponseCode::kSystemBusy, cause_of(error), error.message};
}

// The outcome of a request that returns no value.
using Verdict = std::expected<void, Refusal>;
using WhenDone = std::move_only_function<void(Verdict)>;  // runs once

// Adapts `done` to the completion callback of Proposals and OffsetManager.
inline std::move_only_function<void(Result<void>)> when_applied(WhenDone done) {
  return [done = std::move(done)](const Result<void>& applied) mutable {
    if (applied) return done({});
    done(std::unexpected(refusal_of(applied.error())));
  };
}

}  // namespace gantry::broker
