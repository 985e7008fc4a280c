// SPDX-License-Identifier: Apache-2.0
// The gRPC clients that are online. A client is its id, not a connection. Each is registered with
// the ClientManager like a remoting client, and announced to the leaders of the broker sets that
// have its topics. Log shard only.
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

  // Both count as a heartbeat, and fail if the client cannot be registered.
  std::expected<void, Problem> set_settings(const std::shared_ptr<Session>& session,
                                            wire::Settings settings);
  std::expected<void, Problem> note_alive(const std::shared_ptr<Session>& session);
  // Clients use topics that their settings do not name, or not yet.
  void note_publishes(const Call& call, const wire::Resource& topic);
  void note_consumes(const Call& call, const wire::ReceiveRequest& request);
  // Commands for the client go to the broker at the other end of that connection.
  void reach_via(Session& session, net::ConnectionId id);
  void remove(const std::shared_ptr<Session>& session);
  // Removes a client that has stopped or ended its Telemetry stream, and records the time.
  void note_left(const std::shared_ptr<Session>& session);
  // The client has left, and has not been heard since. `heard_us`: when the caller last heard it.
  bool has_left(const std::string& key, std::int64_t heard_us) const;
  // It has not left, and its heartbeats or other calls have not stopped.
  bool is_alive(const std::string& key, std::int64_t heard_us) const;

  // Tells the leaders that the client is online or, if it has been removed, that it has left.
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
  std::size_t lookups_ = 0;  // route lookups in flight for announcements
  SessionId last_id_;
  StringMap<std::shared_ptr<Session>> sessions_;
  StringMap<std::int64_t> left_us_;  // by key, for channelExpiredTimeout
  std::set<net::ConnectionId> relays_;
  std::deque<std::weak_ptr<Session>> unannounced_;  // to the new leader
  std::unique_ptr<runtime::Timer> sweep_timer_, announce_timer_;
  Lifetime lifetime_;
};

}  // namespace gantry::broker::grpc
