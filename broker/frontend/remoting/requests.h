// SPDX-License-Identifier: Apache-2.0
// The broker's request table, by family. Each file of handlers defines its own rows, and a test
// compares docs/protocol/request-codes.md with them. Log shard only.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "broker/control/admin/handler_context.h"
#include "broker/frontend/auth/access_control.h"
#include "broker/frontend/auth/request_traits.h"
#include "broker/frontend/remoting/connection_directory.h"
#include "protocol/request_headers.h"
#include "remoting/exchange.h"
#include "remoting/request_table.h"

namespace gantry::broker {

namespace grpc {
class Port;
}
class BackupSource;
class LeaderForwarder;
class MemberRelay;
class SendHandlers;

// Adds the services that only the handlers of the remoting protocol call.
struct RemotingContext : HandlerContext {
  const ConnectionDirectory& connections;
  AccessControl& access;
  LeaderForwarder& forwarder;
  SendHandlers& sends;
  BackupSource& backups;
  MemberRelay& member_relay;
  grpc::Port& grpc;
};

using remoting::body_response;
using remoting::LateReply;
using Row = remoting::Row<RemotingContext, RequestTraits>;
constexpr Row as_list_request(Row row) {
  row.is_list = true;
  return row;
}
using remoting::typed;
using RequestTable = remoting::RequestTable<RemotingContext, RequestTraits>;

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
std::span<const Row> relayed_requests();  // 223, 307, 309
std::span<const Row> broker_requests();   // 25, 26, 28, 315, 329, 907
std::span<const Row> user_requests();     // 3001 to 3010
std::span<const Row> grpc_requests();     // 290001
std::span<const Row> backup_requests();   // 290003, 290004, 290018
std::span<const Row> member_requests();   // 290005
std::span<const Row> tier_requests();     // 290009, 290010, 290013
std::span<const Row> quota_requests();    // 290011, 290012

}  // namespace gantry::broker
