// SPDX-License-Identifier: Apache-2.0
// A broker set as its members describe it over HTTP, and requests to it that are repeated while the
// answer is "in a moment". Where their HTTP ports cannot be reached, as from outside of a cluster,
// a broker passes the requests on. Main thread.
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
  // By a brokerName; empty: the only one there is. Asks the NameServer and a member for its HTTP
  // address.
  static std::expected<BrokerSet, Failure> find(Context& context, const std::string& name);
  // Through a broker and its HTTP address, whichever of the two can be reached.
  static BrokerSet of(Context& context, const BrokerNode& node, std::string http_address);
  // Through one member.
  static BrokerSet at(Context& context, std::string http_address) {
    return BrokerSet(context, std::move(http_address));
  }
  // Of every member that the NameServer knows and that answers; at least one.
  static std::expected<std::vector<std::string>, Failure> http_addresses(Context& context,
                                                                         const std::string& name);

  // As the leader sees it, or if there is none, as one member does.
  std::expected<SetState, Failure> view() const;
  // As the member that is asked sees it.
  Result<SetState> view_of_one() const;
  // A request to the leader; repeated until the timeout while it answers "in a moment": 503, 504 or
  // not at all.
  std::expected<std::string, Failure> ask(const std::string& method, const std::string& path,
                                          const std::string& body = {}) const;
  // ... for as long as `go_on` says so, which is asked after each such answer.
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
  // At most `count` of them.
  static std::expected<std::vector<Found>, Failure> look_up(Context& context,
                                                            const std::string& name,
                                                            std::size_t count);
  Result<http::Response> send(http::ClientRequest request) const;

  Context* context_;
  std::string http_address_;
  std::string relay_;         // the broker that passes requests on; empty: none does
  std::string why_no_relay_;  // empty: nobody was asked to
};

// The member that `text` names: a uuid or its beginning (8 digits or more), a Raft address, or a
// number.
std::expected<SetMember, Failure> find_member(const SetState& set, const std::string& text);

}  // namespace gantry::cli
