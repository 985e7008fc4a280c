// SPDX-License-Identifier: Apache-2.0
// The system groups in which the operator records who owns topics, groups and users
// (docs/internals/adr/0013-the-operator-compares-and-has-no-finalizers.md).
#pragma once

#include <string_view>

namespace gantry::protocol {

inline constexpr std::string_view kOwnerGroupPrefix = "CID_RMQ_SYS_GANTRY_OWNERS_";

}  // namespace gantry::protocol
