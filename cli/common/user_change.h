// SPDX-License-Identifier: Apache-2.0
// Changes a user or its rules on every broker set, because each set has its own users.
#pragma once

#include <functional>
#include <string>

#include "cli/common/context.h"

namespace gantry::cli {

struct UserChange {
  bool is_applied = false;  // on at least one set, even if the outcome is a failure
  Outcome outcome{};
};

// A set that lacks the user, such as a new one, is skipped with a warning. A failure on one set
// does not stop the others, because the change may withdraw a right.
UserChange change_user(Context& context, const std::string& user,
                       const std::function<Result<void>(const BrokerNode&)>& change);

}  // namespace gantry::cli
