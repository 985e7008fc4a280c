// SPDX-License-Identifier: Apache-2.0
// The table that maps request codes to handlers. Each file of handlers defines its own rows, and a
// test compares docs/reference/protocol/request-codes.md with them. Log shard only.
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
class Site;
class TransactionLister;
class Trends;

// A HandlerContext plus the services that only the handlers of the remoting protocol need.
struct RemotingContext : HandlerContext {
  const ConnectionDirectory& connections;
  AccessControl& access;
  LeaderForwarder& forwarder;
  SendHandlers& sends;
  BackupSource& backups;
  MemberRelay& member_relay;
  grpc::Port& grpc;
  TransactionLister& transaction_lister;
  const Trends& trends;
  Site& site_member;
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

std::span<const Row> send_requests();
std::span<const Row> pull_requests();
std::span<const Row> pop_requests();
std::span<const Row> lite_requests();
std::span<const Row> assignment_requests();
std::span<const Row> transaction_requests();
std::span<const Row> timer_requests();
std::span<const Row> incident_requests();
std::span<const Row> client_requests();
std::span<const Row> lock_requests();
std::span<const Row> offset_requests();
std::span<const Row> query_requests();
std::span<const Row> history_requests();
std::span<const Row> topic_requests();
std::span<const Row> group_requests();
std::span<const Row> consumer_requests();
std::span<const Row> relayed_requests();
std::span<const Row> broker_requests();
std::span<const Row> user_requests();
std::span<const Row> grpc_requests();
std::span<const Row> backup_requests();
std::span<const Row> member_requests();
std::span<const Row> tier_requests();
std::span<const Row> quota_requests();
std::span<const Row> site_requests();

}  // namespace gantry::broker
