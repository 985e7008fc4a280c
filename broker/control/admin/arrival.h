// SPDX-License-Identifier: Apache-2.0
// How an administrative change has reached the leader.
#pragma once

#include <cstdint>

namespace gantry::broker {

// Decides the response to a change that is already in effect. Sent directly to the leader, such a
// change fails as in RocketMQ. Forwarded by a follower, it succeeds, because admin tools send each
// change to every member.
enum class Arrival : std::uint8_t { kDirect, kForwarded };

}  // namespace gantry::broker
