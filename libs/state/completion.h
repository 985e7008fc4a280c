// SPDX-License-Identifier: Apache-2.0
// How Proposals and OffsetManager tell a caller the outcome of a command.
#pragma once

#include <utility>

#include "base/result.h"
#include "replog/command_log.h"

namespace gantry::state {

inline Error not_leading() {
  return Error{ErrorCode::kUnavailable, "this member is not the leader"};
}

inline void finish(replog::CommandLog::Done& done, Result<void> result) {
  if (done) done(std::move(result));
}

}  // namespace gantry::state
