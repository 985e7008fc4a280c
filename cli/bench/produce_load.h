// SPDX-License-Identifier: Apache-2.0
// Sends messages at a given rate over several connections, each with a limit of requests in flight.
// Runs on its own shards; the main thread starts it, collects the statistics and stops it.
#pragma once

#include <chrono>
#include <cstdint>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "cli/bench/grpc_channel.h"
#include "cli/bench/load_workers.h"
#include "cli/bench/watched.h"
#include "client/topic_queues.h"
#include "net/client_security.h"

namespace gantry::cli {

struct ProduceLoadOptions {
  net::ClientSecurity security{};
  GrpcEndpoint grpc{};          // if it has an address, sends go there, unbatched
  bool is_application = false;  // messages have a key, a tag and the Java client's header
  std::int64_t body_bytes = 1024;
  int threads = 1;
  int connections = 4;
  int inflight = 32;       // requests per connection
  int batch = 1;           // messages per request
  std::int64_t count = 0;  // total over all connections; 0 for no limit
  double rate = 0;         // messages per second over all connections; 0 for no limit
  std::vector<std::pair<std::string, std::string>> properties;  // as property_text() takes them
  std::chrono::milliseconds deliver_after{0};                   // 0 for no delay; not with batches
  std::string mark_prefix;  // if set, messages carry their send time; see arrival_mark.h
  std::chrono::milliseconds timeout{5000};
};

class ProduceLoad {
 public:
  // `queues` must not be empty. Starts at once, unless the load is an application.
  ProduceLoad(ProduceLoadOptions options, std::vector<client::QueueAddress> queues);
  ~ProduceLoad();
  ProduceLoad(const ProduceLoad&) = delete;
  ProduceLoad& operator=(const ProduceLoad&) = delete;

  // Starts an application. First each connection sends one message that does not count, a few at a
  // time, because a broker may accept connections slowly while it is under load.
  void connect_and_start(const std::stop_token& stop);
  // Returns the statistics since the last call.
  LoadStats take_stats();
  // Replaces the target queues, whose leaders may have changed.
  void set_queues(const std::vector<client::QueueAddress>& queues);
  // Stops sending and waits for the requests in flight, at most for the request timeout.
  void finish();
  // Waits for the responses to `count` messages. Returns false on `stop` or when `until` passes.
  bool wait_done(const std::stop_token& stop, std::chrono::steady_clock::time_point until);

 private:
  class Sender;
  const ProduceLoadOptions options_;
  Watched<int> busy_;          // counts the unfinished senders; must outlive workers_
  Watched<int> connected_{0};  // senders whose first message was stored; -1 after a failure
  LoadWorkers<Sender> workers_;
};

}  // namespace gantry::cli
