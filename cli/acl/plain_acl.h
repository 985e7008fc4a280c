// SPDX-License-Identifier: Apache-2.0
// plain_acl.yml, the users and permissions of RocketMQ's first access control (ACL 1.0), as users
// and rules of today's.
#pragma once

#include <string_view>

#include "base/result.h"
#include "cli/acl/imported_users.h"

namespace gantry::cli {

// Each user may do what RocketMQ 4.9 allows it (docs/operations/access.md). An error names its
// line.
Result<ImportedUsers> parse_plain_acl(std::string_view yaml);

}  // namespace gantry::cli
