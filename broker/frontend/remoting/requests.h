// SPDX-License-Identifier: Apache-2.0
// The requests that a broker answers, by family, with what its filters know about each. The rows
// are below the handlers; a test compares docs/protocol/request-codes.md with them. Log shard only.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "broker/control/context.h"
#include "broker/frontend/auth/request_needs.h"
#include "protocol/request_headers.h"
#include "remoting/exchange.h"
#include "remoting/request_table.h"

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
using remoting::body_response;
using remoting::Exchange;
using remoting::LateReply;
using Row = remoting::Row<BrokerContext, RequestTraits>;
constexpr Row a_list(Row row) {
  row.is_list = true;
  return row;
}
using remoting::typed;
using RequestTable = remoting::RequestTable<BrokerContext, RequestTraits>;

std::span<const Row> send_requests();         // 10, 36, 310, 320, 324, 325
std::span<const Row> pull_requests();         // 11, 361
std::span<const Row> pop_requests();          // 200050 to 200056, 200151
std::span<const Row> lite_requests();         // 200070, 200071, 200074 to 200079
std::span<const Row> assignment_requests();   // 400 to 402
std::span<const Row> transaction_requests();  // 37, 323
std::span<const Row> timer_requests();        // 60, 61, 370
std::span<const Row> client_requests();       // 34, 35, 38, 46
std::span<const Row> lock_requests();         // 41, 42
std::span<const Row> offset_requests();       // 14, 15, 29 to 32
std::span<const Row> query_requests();        // 12, 33, 321
// 17, 18, 21, 202, 215, 300, 305, 306, 316, 351, 513, 5002, 290008
std::span<const Row> topic_requests();
std::span<const Row> group_requests();  // 200, 201, 207, 225, 343, 345, 352, 353, 5003
// 43, 45, 203, 204, 208, 222, 303, 308, 314, 317, 328, 290007
std::span<const Row> consumer_requests();
std::span<const Row> relayed_requests();  // questions for one client (223, 307, 309)
std::span<const Row> broker_requests();   // 25, 26, 28, 315, 329, 907
std::span<const Row> user_requests();     // 3001 to 3010
std::span<const Row> grpc_requests();     // 290001
std::span<const Row> backup_requests();   // 290003, 290004, 290018
std::span<const Row> member_requests();   // 290005
std::span<const Row> tier_requests();     // 290009, 290010, 290013
std::span<const Row> quota_requests();    // 290011, 290012

// For a handler that is a method of a part of the broker.
template <auto Part, auto Method>
void by(BrokerContext& context, Exchange& exchange) {
  ((context.*Part)->*Method)(exchange);
}

}  // namespace gantry::broker
