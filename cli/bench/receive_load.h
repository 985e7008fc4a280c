// SPDX-License-Identifier: Apache-2.0
// gRPC consumers that wait for messages and acknowledge each of them. Runs on its own shards; the
// main thread starts it and collects the statistics.
#pragma once

#include <chrono>
#include <cstdint>
#include <stop_token>
#include <string>
#include <vector>

#include "cli/bench/grpc_channel.h"
#include "cli/bench/load_workers.h"
#include "cli/bench/watched.h"
#include "client/topic_queues.h"

namespace gantry::cli {

struct ReceiveLoadOptions {
  GrpcEndpoint grpc;
  std::vector<std::string> groups;  // each has one consumer
  std::string mark_prefix;          // only messages with this mark count, see arrival_mark.h
  int threads = 1;
  std::chrono::milliseconds timeout{5000};
};

class ReceiveLoad {
 public:
  // Each consumer keeps one request waiting for each topic and broker of `queues`. Starts at once.
  ReceiveLoad(ReceiveLoadOptions options, const std::vector<client::QueueAddress>& queues);
  ~ReceiveLoad();
  ReceiveLoad(const ReceiveLoad&) = delete;
  ReceiveLoad& operator=(const ReceiveLoad&) = delete;

  // Returns the statistics since the last call. A message counts once it is acknowledged.
  LoadStats take_stats();
  // A new group may start at the end of a queue, so producers wait until it has polled every topic.
  // Also returns after a failure, which take_stats() then shows.
  void wait_started(const std::stop_token& stop);
  // Waits for `count` acknowledged messages. Returns false on `stop` or when `until` passes.
  bool wait_count(std::int64_t count, const std::stop_token& stop,
                  std::chrono::steady_clock::time_point until);

 private:
  struct Progress {
    std::int64_t messages = 0;
    std::size_t first_polls_left = 0;
    bool has_failed = false;
  };
  class Receiver;
  const ReceiveLoadOptions options_;
  const std::vector<protocol::MessageQueue> sources_;
  Watched<Progress> progress_;  // must outlive workers_
  LoadWorkers<Receiver> workers_;
};

}  // namespace gantry::cli
