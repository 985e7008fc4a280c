// SPDX-License-Identifier: Apache-2.0
// Forwards each gRPC call to the leader of its broker set, inside a remoting request. A client can
// thus talk to any broker (docs/internals/adr/0026-grpc.md). A call waits while its broker set has
// no leader. Log shard only.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/lifetime.h"
#include "base/string_hash.h"
#include "broker/frontend/forwarding/fence.h"
#include "broker/frontend/forwarding/leader_clients.h"
#include "broker/frontend/forwarding/leader_route.h"
#include "broker/frontend/grpc/call.h"
#include "broker/frontend/grpc/routes.h"
#include "broker/frontend/remoting/requests.h"

namespace gantry::broker::grpc {

class Service;

class Relay final : private net::ConnectionHandler {
 public:
  Relay(Service& service, runtime::Shard& shard, const LeaderRoute& leader_route);
  ~Relay() override { lifetime_.end(); }

  // Returns a route with at least one set, or null if the call was rejected or deferred.
  const Route* route_for(const CallPtr& call, const std::string& topic);
  // Returns true if this broker leads `set` and the caller should serve `call` now. On false, this
  // function has forwarded the call, queued it for a retry or rejected it.
  bool stays_here(const CallPtr& call, const std::string& topic, const std::string& set,
                  std::int32_t queue_id = -1);
  // Retries `call` after a short pause. If the call's deadline is too close for that, rejects the
  // call with `problem`.
  void again(const CallPtr& call, const Problem& problem);
  // For a few seconds, steers sends away from `set` if they need no particular queue.
  void avoid(const std::string& set);
  bool answers(const Route::Set& set) const;
  bool own_leader_answers() const;

  // After a short delay, closes the connections to this broker set's former leaders. The forwarded
  // calls that they have not answered are then retried at the new leader.
  void on_leader_changed();

  // Handles a call that another broker has forwarded.
  void on_call(Exchange& exchange);

 private:
  // Counts the forwarded sends in flight for one FIFO message group or lite topic. After a change
  // of leader or term, new sends wait until the count is 0. This keeps them in order.
  struct InFlight {
    std::string address;
    Term term;
    std::size_t calls = 0;
  };

  Term term_of(const std::string& set) const;
  // Whether `call` must wait for an earlier send of its FIFO message group or lite topic. If so,
  // schedules a retry. `address` is the call's destination, or empty for this broker.
  bool waits_for_earlier(const CallPtr& call, const std::string& set, std::string_view address);
  void on_forwarded(const CallPtr& call, const std::string& topic, const Route::Set& to,
                    Result<protocol::Command> answer);
  void forward(const CallPtr& call, const std::string& topic, const Route::Set& to,
               std::int32_t queue_id);
  // Cancels the forwarded receives whose clients are gone, so that the leader leases no messages to
  // them. Leases returns the messages of a response that was already on its way.
  void sweep_receives();
  void sweep_receives_soon();
  void on_cancel(net::ConnectionId via, std::int64_t number);
  // Passes a command from another broker, such as a transaction check, on to a gRPC client that is
  // reachable through this broker.
  void on_request(net::Connection& connection, protocol::CommandView& request) override;
  void on_close(net::Connection& connection) override { dialled_.erase(connection.id()); }

  Service& service_;
  const LeaderRoute& leader_route_;
  FencingTokens tokens_;
  Fence fence_;
  std::uint64_t calls_ = 0;
  StringMap<InFlight> in_flight_;
  std::vector<CallPtr> waiting_;
  StringSet waiting_orders_;
  // The addresses of the past and present leaders of this broker set that got calls from here.
  StringSet own_leaders_;
  std::unique_ptr<runtime::Timer> former_leaders_timer_;
  std::unique_ptr<runtime::Timer> waiting_timer_;
  // The receives that this broker has forwarded, with their destinations.
  std::map<CallPtr, std::string> forwarded_receives_;
  // The receives that other brokers have forwarded to this one, by connection and number.
  std::map<std::pair<net::ConnectionId, std::int64_t>, std::weak_ptr<Call>> served_receives_;
  std::unique_ptr<runtime::Timer> receives_timer_;
  // Maps a broker set's name to the bytes of the requests that are in flight to it.
  StringMap<std::size_t> in_flight_bytes_;
  StringMap<std::int64_t> avoided_until_us_;  // keyed by broker set name
  // The connections that this broker has opened to other brokers.
  std::unordered_map<net::ConnectionId, net::Connection*> dialled_;
  Lifetime lifetime_;
  LeaderClients clients_;
};

}  // namespace gantry::broker::grpc
