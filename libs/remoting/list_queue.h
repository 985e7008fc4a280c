// SPDX-License-Identifier: Apache-2.0
// Throttles list requests, whose cost grows with the tables. After a slow one, the next waits for
// as long as that one took. So they get at most half of the event loop, however many connections
// send them. Connections are served round-robin. Lives on the shard of its server.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>

#include "remoting/exchange.h"
#include "runtime/loop.h"

namespace gantry::remoting {

class ListQueue {
 public:
  using Serve = std::function<void(Exchange&)>;

  // Both arguments must outlive the queue.
  ListQueue(runtime::Loop& loop, const ExchangeHooks& hooks) : loop_(loop), hooks_(hooks) {}

  // Serves the request now or later, or rejects it if too many are waiting.
  void take(Exchange& exchange, Serve serve);

 private:
  struct Waiting {
    LateReply late;
    bool side_port;
    protocol::Command request;
    std::size_t bytes;
    Serve serve;
  };
  Waiting take_next();
  void serve_waiting();
  void serve_one(const Waiting& waiting);
  bool pause_if_long(std::int64_t began_us);

  runtime::Loop& loop_;
  const ExchangeHooks& hooks_;
  std::map<net::ConnectionId, std::list<Waiting>> waiting_;
  std::deque<net::ConnectionId> turns_;  // the keys of waiting_
  std::size_t bytes_ = 0;
  bool is_paused_ = false;
  std::unique_ptr<runtime::Timer> pause_;
};

}  // namespace gantry::remoting
