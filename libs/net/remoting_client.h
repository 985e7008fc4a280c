// SPDX-License-Identifier: Apache-2.0
// Dials remoting servers by name and keeps one connection per address: broker to NameServer, tools,
// tests. Names are resolved again on every reconnect. Lives on one shard.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/result.h"
#include "net/client_security.h"
#include "net/connection.h"

namespace gantry::runtime {
class Shard;
}

namespace gantry::net {

// Returns a name that RemotingClient accepts as an address. Each lane to a server has its own
// connection.
std::string lane_to(const std::string& address, std::uint64_t lane);

class RemotingClient {
 public:
  // If `handler` is null, requests from the servers are rejected with code 3.
  RemotingClient(runtime::Shard& shard, ConnectionHandler* handler, ClientSecurity security = {},
                 std::chrono::milliseconds connect_timeout = std::chrono::seconds(3));
  ~RemotingClient();
  RemotingClient(const RemotingClient&) = delete;
  RemotingClient& operator=(const RemotingClient&) = delete;

  // Shard only. `address` is "host:port". `reply` runs exactly once, on the shard.
  void call(const std::string& address, protocol::Command request,
            std::chrono::milliseconds timeout, Connection::Reply reply);
  void send_oneway(const std::string& address, protocol::Command request);
  // Shard only. Makes later requests dial the address again, which may resolve to another server.
  // Responses in flight still arrive.
  void leave(const std::string& address);
  // Shard only. Fails the calls in flight to that address.
  void close(const std::string& address, std::string_view reason);
  // Shard only. Like close(), but also stops connecting. The calls that wait for that fail at once.
  void abort(const std::string& address, std::string_view reason);
  void close_all();
  // Shard only: whether the last attempt to connect to that address has failed because its name
  // could not be resolved.
  bool unresolved(const std::string& address) const;
  // Shard only. `lost` runs when an established connection closes, whichever side closed it. It
  // does not run once the destructor has started.
  void on_lost(std::move_only_function<void(const std::string& address)> lost);

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

// For tools and tests: one blocking connection with an internal thread. Use it from one thread at a
// time.
class BlockingClient {
 public:
  static Result<std::unique_ptr<BlockingClient>> connect(const std::string& address,
                                                         std::chrono::milliseconds timeout,
                                                         ClientSecurity security = {});
  ~BlockingClient();
  Result<protocol::Command> call(protocol::Command request, std::chrono::milliseconds timeout);
  Result<void> send_oneway(protocol::Command request);

 private:
  struct Impl;
  explicit BlockingClient(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace gantry::net
