// SPDX-License-Identifier: Apache-2.0
// The users and rules of ACL 2.0 as Apache RocketMQ stores them: one JSON value each, in which
// numbers stand for the names that its tools use. Pure functions.
#pragma once

#include <span>
#include <string>

#include "base/result.h"
#include "cli/acl/imported_users.h"

namespace gantry::cli {

// Fails if any value is unreadable, because a missing rule might have denied something. The error
// names the user, and never contains a password.
Result<ImportedUsers> parse_stored_acl(std::span<const std::string> users,
                                       std::span<const std::string> acls);

}  // namespace gantry::cli
