// SPDX-License-Identifier: Apache-2.0
// Decides what happens when a request for the leader of the broker set reaches another member.
// Clients may take 30 s to learn of a new leader; until then they ask the old one. For a
// minute after a change of leader such requests are forwarded, with the client's address in the
// header, and administration always is; otherwise they are answered with a code that makes clients
// try elsewhere. Where the leader has an address of its own, clients have nowhere else to try: they
// are served until they have dialled that address again (see ForwardedConnections). While a leader
// hands over, until the next one is known, and until that may decide, they wait, so that a planned
// change costs a client some milliseconds and no error. After a stall nothing is forwarded for a
// moment: a request that has waited in its socket may have been sent again, and newer ones after
// it. Log shard only.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/lifetime.h"
#include "broker/control/admin/arrival.h"
#include "broker/frontend/forwarding/fence.h"
#include "broker/frontend/forwarding/leader_route.h"
#include "broker/frontend/remoting/forwarded_connections.h"
#include "broker/frontend/remoting/requests.h"
#include "net/remoting_client.h"

namespace gantry::broker {

inline Arrival arrival_of(const Exchange& exchange) {
  return exchange.request().ext.find(kForwardHops) ? Arrival::kForwarded : Arrival::kDirect;
}

class LeaderForwarder final : private LifecycleListener {
 public:
  using Serve = std::function<void(net::Connection&, const protocol::CommandView& request)>;

  // `serve`: handles a request
  // that has waited, as if it had just come.
  // `send_consumers_away`: clients that wait here for messages reach the leader when they dial
  // again.
  LeaderForwarder(BrokerContext& context, runtime::Shard& shard, const LeaderRoute& route,
                  Serve serve, std::function<void()> send_consumers_away);
  ~LeaderForwarder() override;

  // True: serve the request here. False: it has been forwarded or answered.
  bool admit(const Row& row, Exchange& exchange);
  // For a request that was admitted, and has waited elsewhere: leadership may have changed since.
  // False: this member cannot serve it any more.
  bool serve_again(protocol::Command request, const LateReply& late);
  // The store is closed: from now on the leader also serves pulls and other reads.
  void forward_everything() { forwards_everything_ = true; }

  struct Stats {
    std::uint64_t forwarded = 0, refused = 0;
  };
  const Stats& stats() const { return stats_; }
  std::size_t waiting() const { return waiting_.size(); }

 private:
  // The role, the leader or the readiness to take appends is another one.
  void on_raft_changed() override;
  void on_session_ended(net::ConnectionId id) override { forwarded_connections_.forget(id); }
  void on_leading(Term /*term*/) override { on_raft_changed(); }
  struct Waiting {
    protocol::Command request;
    LateReply late;
    std::int64_t until_us;
    bool asks;  // any member may answer in the end
  };

  bool is_served_here(const Row& row) const;
  void refuse_after_stall(const LateReply& late);
  void move_consumers_later();
  bool may_wait() const;
  bool may_forward(const std::string& leader, std::int64_t hops) const;
  Waiting entry_for(const Row& row, Exchange& exchange) const;
  void wait(Waiting entry);
  std::expected<void, protocol::Command> check_fence(const protocol::CommandView& request);
  void settle_waiting();
  void settle(Waiting entry, const std::string& leader);
  void serve(const Waiting& entry);
  void sweep();
  void forward(const std::string& address, Waiting entry);
  void on_forwarded(const std::string& address, Waiting entry, Result<protocol::Command> reply);
  // One that stays the same when another member leads.
  bool leader_has_address() const {
    return !context_.config.leader_advertised_address.empty() ||
           !context_.config.leader_external_address.empty();
  }
  void close_if_forwarded(const LateReply& late);
  std::string refusal(const std::string& leader) const;

  BrokerContext& context_;
  const LeaderRoute& route_;
  const Serve serve_;
  const std::function<void()> send_consumers_away_;
  FencingTokens tokens_{context_.storage.log().member_uuid(), context_.clock.wall_ms()};
  Fence fence_;
  net::RemotingClient client_;
  raft::MemberId leader_;  // the last one that was known
  bool leader_is_gone_ = false;
  bool forwards_everything_ = false;
  // A member that has just started will hear of the leader in a moment.
  std::int64_t leader_gone_us_ = context_.clock.steady_us();
  std::int64_t forward_until_us_ = 0;
  std::size_t in_flight_ = 0, in_flight_bytes_ = 0;
  ForwardedConnections forwarded_connections_;
  std::unique_ptr<runtime::Timer> move_timer_;
  std::vector<Waiting> waiting_;
  std::size_t waiting_bytes_ = 0;
  std::unique_ptr<runtime::Timer> sweep_timer_;
  Stats stats_;
  Lifetime lifetime_;
};

}  // namespace gantry::broker
