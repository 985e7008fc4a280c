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
  // It only asks for what the leader knows best. Without a leader, any member answers as far as it
  // knows. A follower may know an older offset, or none where there is one: a consumer would begin
  // at the end of its queue then.
  kLeaderIfThereIsOne,
};

struct RequestTraits {
  Decides decides = Decides::kAnyMember;
  bool at_fast_port = true;       // RocketMQ's "VIP" port answers it as well
  bool carries_messages = false;  // which have a limit of their own (maxMessageSize)
  // Clients send and consume with it: a connection proves its user only now and then.
  bool frequent = false;
  // Tools repeat it at every member, so followers always forward it.
  bool is_administration = false;
  NeedsOf needs = needs::only_super_users;
};
// Of consumers, which answer for each message.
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
