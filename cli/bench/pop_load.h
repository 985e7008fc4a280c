// SPDX-License-Identifier: Apache-2.0
// Pops and acknowledges messages as fast as possible. Runs on its own shards; the main thread
// starts it and collects the statistics.
#pragma once

#include <chrono>
#include <cstdint>
#include <stop_token>
#include <string>
#include <vector>

#include "cli/bench/load_workers.h"
#include "cli/bench/watched.h"
#include "client/pop_request.h"
#include "client/topic_queues.h"
#include "net/client_security.h"

namespace gantry::cli {

struct PopLoadOptions {
  net::ClientSecurity security{};
  std::string topic;
  client::PopOptions pop;
  int threads = 1;
  int connections = 4;     // per broker
  std::int64_t count = 0;  // messages to acknowledge; 0 for no limit
  std::chrono::milliseconds timeout{5000};
};

class PopLoad {
 public:
  // `queues` are the topic's queues and must not be empty. Starts at once.
  PopLoad(PopLoadOptions options, const std::vector<client::QueueAddress>& queues);
  ~PopLoad();
  PopLoad(const PopLoad&) = delete;
  PopLoad& operator=(const PopLoad&) = delete;

  // Returns the statistics since the last call. A message counts once it is acked.
  LoadStats take_stats();
  // Waits for `count` acknowledged messages. Returns false on `stop` or when `until` passes.
  bool wait_done(const std::stop_token& stop, std::chrono::steady_clock::time_point until);

 private:
  class Taker;
  const PopLoadOptions options_;
  Watched<std::int64_t> acknowledged_;  // must outlive workers_
  LoadWorkers<Taker> workers_;
};

}  // namespace gantry::cli
