// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "broker/frontend/auth/request_needs.h"

namespace gantry::broker {

// Which members of a broker set may serve a request.
enum class Decides : std::uint8_t {
  kAnyMember,
  // It changes state or must see every earlier change: sends, commits, locks, administration.
  kLeader,
  // A read that prefers the leader. A follower may lack an offset or have an older one, and without
  // an offset a consumer starts at the end of its queue. If there is no leader, any member
  // responds.
  kLeaderIfThereIsOne,
};

struct RequestTraits {
  Decides decides = Decides::kAnyMember;
  bool at_fast_port = true;       // also served at RocketMQ's "VIP" port
  bool carries_messages = false;  // maxMessageSize limits the body
  // Clients send or consume with this request, so its authentication is cached.
  bool frequent = false;
  // Tools repeat it at every member, so followers always forward it.
  bool is_administration = false;
  NeedsOf needs = needs::only_super_users;
};
// The traits of requests that a consumer sends for each message.
inline constexpr RequestTraits kAcknowledges{
    .decides = Decides::kLeader, .frequent = true, .needs = needs::consumes};
constexpr RequestTraits anybody_serves(NeedsOf needs) { return {.needs = needs}; }
constexpr RequestTraits leader_serves(NeedsOf needs) {
  return {.decides = Decides::kLeader, .needs = needs};
}
constexpr RequestTraits administration(NeedsOf needs) {
  return {.decides = Decides::kLeader, .is_administration = true, .needs = needs};
}

}  // namespace gantry::broker
