// SPDX-License-Identifier: Apache-2.0
// Counts the remoting connections of clients, as opposed to those of other brokers. The first
// request on a connection tells which it is. Log shard only.
#pragma once

#include <cstddef>
#include <unordered_map>

#include "broker/frontend/remoting/leader_forwarder.h"
#include "net/connection.h"

namespace gantry::broker {

class ClientConnections {
 public:
  void note(net::ConnectionId id, const protocol::CommandView& request) {
    if (id == last_) return;
    last_ = id;
    const auto [entry, is_new] = is_client_.try_emplace(id);
    if (!is_new) return;
    entry->second = request.code != protocol::to_int(protocol::RequestCode::kGrpcCall) &&
                    !request.ext.find(kForwardHops);
    if (entry->second) ++count_;
  }
  void forget(net::ConnectionId id) {
    const auto entry = is_client_.extract(id);
    if (entry && entry.mapped()) --count_;
  }
  std::size_t count() const { return count_; }

 private:
  std::unordered_map<net::ConnectionId, bool> is_client_;
  net::ConnectionId last_ = 0;
  std::size_t count_ = 0;
};

}  // namespace gantry::broker
