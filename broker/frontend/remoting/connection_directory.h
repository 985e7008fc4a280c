// SPDX-License-Identifier: Apache-2.0
// Finds open connections of every listener of the broker. Log shard only.
#pragma once

#include <vector>

#include "net/remoting_server.h"

namespace gantry::broker {

class ConnectionDirectory {
 public:
  void add(net::RemotingServer& server) { servers_.push_back(&server); }
  void clear() { servers_.clear(); }
  net::Connection* find(net::ConnectionId id) const {
    for (net::RemotingServer* server : servers_) {
      if (net::Connection* connection = server->find(id)) return connection;
    }
    return nullptr;
  }

 private:
  std::vector<net::RemotingServer*> servers_;
};

}  // namespace gantry::broker
