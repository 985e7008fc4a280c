// SPDX-License-Identifier: Apache-2.0
// The request-reply load: connections that send request messages, and a consumer that replies. Runs
// on its own shards; the main thread starts it, collects the statistics and stops it.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

#include "cli/bench/consume_load.h"
#include "cli/bench/load_workers.h"
#include "cli/bench/watched.h"
#include "client/topic_queues.h"
#include "net/client_security.h"

namespace gantry::cli {

class Replier;

struct RequestLoadOptions {
  net::ClientSecurity security{};
  std::string topic;
  std::int64_t body_bytes = 1024;  // of a request, and of its reply
  int threads = 1;
  int connections = 4;     // connections that send requests
  int inflight = 32;       // requests awaiting a reply, per connection
  std::int64_t count = 0;  // total over all connections; 0 for no limit
  std::chrono::milliseconds timeout{5000};
};

class RequestLoad {
 public:
  // Starts sending requests to `writable` and replying to those in `readable`. Neither may be
  // empty.
  RequestLoad(RequestLoadOptions options, const std::vector<client::QueueAddress>& writable,
              const std::vector<ConsumeLoad::Start>& readable);
  ~RequestLoad();
  RequestLoad(const RequestLoad&) = delete;
  RequestLoad& operator=(const RequestLoad&) = delete;

  // Returns the number and latency of the replies since the last call.
  LoadStats take_stats();
  // Stops sending and waits for replies up to the request timeout. Missing ones count as errors.
  void finish();
  // Waits until `count` requests have ended. Returns false on `stop` or when `until` passes.
  bool wait_done(const std::stop_token& stop, std::chrono::steady_clock::time_point until);

 private:
  class Asker;
  const RequestLoadOptions options_;
  Watched<int> busy_;  // counts the unfinished askers; must outlive workers_
  std::unique_ptr<Replier> replier_;
  LoadWorkers<Asker> workers_;
};

}  // namespace gantry::cli
