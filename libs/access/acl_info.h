// SPDX-License-Identifier: Apache-2.0
// Converts rules to and from the format of RocketMQ's tools. Pure functions.
#pragma once

#include <string_view>
#include <vector>

#include "access/policy.h"
#include "base/result.h"
#include "protocol/access_bodies.h"

namespace gantry::access {

// Returns "alice" for "User:alice". Empty if `subject` does not name a user.
std::string_view user_of_subject(std::string_view subject);

// Fails with kInvalidArgument, which describes the first invalid rule.
Result<std::vector<Rule>> rules_of(const protocol::AclInfo& info);
protocol::AclInfo info_of(const User& user);

}  // namespace gantry::access
