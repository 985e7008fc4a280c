// SPDX-License-Identifier: Apache-2.0
// Distinguishes a broker that denies access from one that does not respond.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "cli/common/failure.h"

namespace gantry::cli {

// `error` is the message of a failed request. It names the response code, also for Apache's
// brokers.
inline bool is_access_refusal(std::string_view error) { return error.contains("NO_PERMISSION"); }

// For a request about the whole cluster: adds the next step for a user who lacks the permission.
inline std::unexpected<Failure> fail_for_cluster(Failure failure) {
  if (cause_in(failure.message) == Cause::kNotAllowed) {
    failure.hint =
        "You may not see the whole cluster. Check your own group with: gantry doctor --group NAME";
  }
  return std::unexpected(std::move(failure));
}

inline std::unexpected<Failure> fail_for_cluster(const std::string& refusal) {
  return fail_for_cluster(
      Failure{ExitCode::kFailed, cause_in(refusal).value_or(Cause::kNotAllowed), refusal, {}});
}

}  // namespace gantry::cli
