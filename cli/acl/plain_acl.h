// SPDX-License-Identifier: Apache-2.0
// Converts plain_acl.yml, the file of RocketMQ's first access control (ACL 1.0), into the users and
// rules of ACL 2.0.
#pragma once

#include <string_view>

#include "base/result.h"
#include "cli/acl/imported_users.h"

namespace gantry::cli {

// Each user may do what RocketMQ 4.9 allows it (docs/operations/access.md). An error names its
// line.
Result<ImportedUsers> parse_plain_acl(std::string_view yaml);

}  // namespace gantry::cli
