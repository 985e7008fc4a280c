// SPDX-License-Identifier: Apache-2.0
// Queries a broker set through its members' HTTP API, and retries requests that fail temporarily.
// If the HTTP ports are unreachable, for example from outside the cluster, a broker forwards the
// requests. Main thread.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "cli/common/context.h"
#include "cli/common/failure.h"
#include "http/http_client.h"
#include "membership_client/set_state.h"

namespace gantry::cli {

using membership_client::SetMember;
using membership_client::SetState;

class BrokerSet {
 public:
  // Finds the set by its brokerName, or the only set if `name` is empty. Gets an HTTP address
  // through the NameServer and a member.
  static std::expected<BrokerSet, Failure> find(Context& context, const std::string& name);
  // Uses the broker or its HTTP address, whichever is reachable.
  static BrokerSet of(Context& context, const BrokerNode& node, std::string http_address);
  // Uses one member's HTTP address.
  static BrokerSet at(Context& context, std::string http_address) {
    return BrokerSet(context, std::move(http_address));
  }
  // Returns the addresses of all registered members that respond; at least one.
  static std::expected<std::vector<std::string>, Failure> http_addresses(Context& context,
                                                                         const std::string& name);

  // Returns the leader's view of the set, or one member's if there is no leader.
  std::expected<SetState, Failure> view() const;
  // Returns the view of the member that is asked.
  Result<SetState> view_of_one() const;
  // Sends a request to the leader. Retries until the timeout while the response is 503, 504 or
  // missing.
  std::expected<std::string, Failure> ask(const std::string& method, const std::string& path,
                                          const std::string& body = {}) const;
  // Like ask(), but retries as long as `go_on` returns true. It is called after each such failure.
  std::expected<std::string, Failure> ask_while(const std::function<bool()>& go_on,
                                                const std::string& method, const std::string& path,
                                                const std::string& body = {}) const;
  // A request to one member.
  Result<std::string> ask_member(const std::string& http_address, const std::string& path) const;

 private:
  BrokerSet(Context& context, std::string http_address)
      : context_(&context), http_address_(std::move(http_address)) {}
  struct Found {
    BrokerNode node;
    std::string http_address;
  };
  // Returns at most `count` results.
  static std::expected<std::vector<Found>, Failure> look_up(Context& context,
                                                            const std::string& name,
                                                            std::size_t count);
  Result<http::Response> send(http::ClientRequest request) const;

  Context* context_;
  std::string http_address_;
  std::string relay_;         // the broker that forwards requests, or empty
  std::string why_no_relay_;  // empty if no broker was asked to forward
};

// Returns the member that `text` names: a uuid or its prefix (at least 8 digits), a Raft address,
// or a number.
std::expected<SetMember, Failure> find_member(const SetState& set, const std::string& text);

}  // namespace gantry::cli
