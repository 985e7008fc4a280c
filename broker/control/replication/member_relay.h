// SPDX-License-Identifier: Apache-2.0
// Forwards requests about the broker set to a member's HTTP port, for tools that can reach only the
// client port. It grants no rights: the member checks the tool's token. Log shard only.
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

  // Fails with kInvalidArgument unless the target is a connected member and the request concerns
  // membership or leadership. Fails with kBusy if too many requests are in flight.
  void ask(const protocol::AskMemberHeader& asked, std::string_view body,
           std::move_only_function<void(Result<http::Response>)> done);

 private:
  bool is_member(std::string_view http_address) const;

  BrokerContext& context_;
  const RaftPeers& peers_;
  int in_flight_ = 0;
  std::atomic<bool> is_ending_{false};
  Lifetime lifetime_;
  std::unique_ptr<runtime::TaskRunner> worker_;  // created by the first request
};

}  // namespace gantry::broker
