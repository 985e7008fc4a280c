// SPDX-License-Identifier: Apache-2.0
// Sends messages one at a time and waits for each response. Chooses queues round-robin over all
// brokers. A failed send is retried elsewhere, with a fresh route. Owned by one thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>

#include "base/clock.h"
#include "base/result.h"
#include "client/send_request.h"
#include "client/topic_queues.h"
#include "protocol/message_id.h"

namespace gantry::client {

class Connections;
class NameServer;

class Producer {
 public:
  struct Options {
    std::string group;
    int attempts = 3;
    std::chrono::milliseconds send_timeout{3000};
    std::chrono::milliseconds route_lifetime{30000};
    std::uint32_t random = 0;  // makes this producer's message ids unique
    std::uint32_t pid = 0;
  };
  struct Sent {
    SendReceipt receipt;
    std::string message_id;
    int attempts = 1;
  };

  // All arguments must outlive the producer.
  Producer(Connections& connections, NameServer& name_server, Options options,
           const Clock& clock = system_clock());

  // Fails with kNotFound if there is no such topic, and with kUnavailable if all its brokers are
  // unreachable. A message that is resent after no response may be stored twice, with one id.
  Result<Sent> send(const OutgoingMessage& message);

 private:
  struct Route {
    RoundRobin queues;
    std::int64_t fetched_us = 0;
  };
  Result<Route*> route(const std::string& topic);
  Result<QueueAddress> pinned_queue(const OutgoingMessage& message, const RoundRobin& queues);

  Connections& connections_;
  NameServer& name_server_;
  const Options options_;
  const Clock& clock_;
  protocol::UniqueIdGenerator ids_;
  std::map<std::string, Route, std::less<>> routes_;
  std::map<protocol::MessageQueue, protocol::MessageQueue> pinned_;  // requested -> used
};

}  // namespace gantry::client
