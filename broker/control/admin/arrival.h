// SPDX-License-Identifier: Apache-2.0
// How an administrative change has reached the leader.
#pragma once

#include <cstdint>

namespace gantry::broker {

// Tools repeat each change at every member of a broker set. A change that a follower has forwarded
// therefore succeeds if it is already in effect. If a tool sends such a redundant change to the
// leader itself (kDirect), the tool gets the same error as from RocketMQ.
enum class Arrival : std::uint8_t { kDirect, kForwarded };

}  // namespace gantry::broker
