// SPDX-License-Identifier: Apache-2.0
// Tracks the gRPC clients that are online, by client id rather than by connection. Each client is
// registered with the ClientManager like a remoting client, and announced to the leaders of the
// broker sets that have its topics. Log shard only.
#pragma once

#include <deque>
#include <memory>
#include <set>
#include <string>

#include "base/lifetime.h"
#include "base/string_hash.h"
#include "broker/frontend/grpc/session.h"
#include "memory/memory_pressure.h"

namespace gantry::broker::grpc {

class Service;

class Clients {
 public:
  explicit Clients(Service& service);

  // `key` is Caller::key(). Returns null for an unknown client.
  std::shared_ptr<Session> find(std::string_view key) const;
  const StringMap<std::shared_ptr<Session>>& all() const { return sessions_; }
  // Rejects the call and returns null if the memory budget is exhausted.
  std::shared_ptr<Session> find_or_add(Call& call);

  // Both count as a heartbeat from the client, and fail if it cannot be registered.
  std::expected<void, Problem> set_settings(const std::shared_ptr<Session>& session,
                                            wire::Settings settings);
  std::expected<void, Problem> note_alive(const std::shared_ptr<Session>& session);
  // These two add the call's topic to the client's settings, because clients also use topics that
  // they did not list in the settings they sent.
  void note_publishes(const Call& call, const wire::Resource& topic);
  // Also corrects the request if it has one of Session::replaced_filters, or if a batch would
  // reorder messages.
  void note_consumes(Call& call, wire::ReceiveRequest& request);
  // The client is connected to another broker. Sends future requests for the client over `id`, the
  // connection from that broker.
  void reach_via(Session& session, net::ConnectionId id);
  void remove(const std::shared_ptr<Session>& session);
  // Removes the session of a client that has shut down or has closed its Telemetry stream, and
  // records the time for has_left().
  void note_left(const std::shared_ptr<Session>& session);
  // Whether the client has shut down or closed its Telemetry stream, and made no call since.
  // `heard_us` is the time of its last known call.
  bool has_left(const std::string& key, std::int64_t heard_us) const;
  // Returns whether the client has not left and has recently sent a heartbeat or another call.
  bool is_alive(const std::string& key, std::int64_t heard_us) const;

  // Reports that the client is online, or has left, to the leaders that serve its topics.
  void announce(const std::shared_ptr<Session>& session);
  void on_leader_changed();
  void on_connection_closed(net::ConnectionId id);

 private:
  void announce_to(const std::string& set, const std::string& topic, const Session& session);
  void announce_some();
  std::int64_t last_heard_us(const std::string& key, std::int64_t heard_us) const;
  void remove_if(const std::function<bool(const Session&)>& is_gone);

  Service& service_;
  const std::size_t bytes_max_;
  memory::PressureLimit pressure_limit_{memory::Holds::kOfConnections};
  std::size_t bytes_ = 0;
  std::size_t lookups_ = 0;  // route lookups that announce() has in flight
  SessionId last_id_;
  StringMap<std::shared_ptr<Session>> sessions_;
  // Maps Caller::key() to the time when the client left. Entries are kept for
  // channelExpiredTimeout.
  StringMap<std::int64_t> left_us_;
  std::set<net::ConnectionId> relays_;
  // The clients that have yet to be announced to a new leader.
  std::deque<std::weak_ptr<Session>> unannounced_;
  std::unique_ptr<runtime::Timer> sweep_timer_, announce_timer_;
  Lifetime lifetime_;
};

}  // namespace gantry::broker::grpc
