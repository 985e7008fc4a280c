// SPDX-License-Identifier: Apache-2.0
// Passes requests about the broker set on to the HTTP port of a member, for tools that only reach
// the port of clients. It adds no right of its own: the member sees the token of the tool. Log
// shard only.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string_view>

#include "base/lifetime.h"
#include "broker/control/context.h"
#include "http/http_server.h"
#include "protocol/member_headers.h"

namespace gantry::broker {

class RaftPeers;

class MemberRelay {
 public:
  MemberRelay(BrokerContext& context, const RaftPeers& peers) : context_(context), peers_(peers) {}
  ~MemberRelay();

  // kInvalidArgument: that is no connected member, or not a request about members or leadership.
  // kBusy: too many are under way.
  void ask(const protocol::AskMemberHeader& asked, std::string_view body,
           std::move_only_function<void(Result<http::Response>)> done);

 private:
  bool is_member(std::string_view http_address) const;

  BrokerContext& context_;
  const RaftPeers& peers_;
  int under_way_ = 0;
  std::atomic<bool> is_ending_{false};
  Lifetime lifetime_;
  std::unique_ptr<runtime::TaskRunner> worker_;  // from the first request on
};

}  // namespace gantry::broker
