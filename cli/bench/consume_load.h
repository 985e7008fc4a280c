// SPDX-License-Identifier: Apache-2.0
// Pulls messages as fast as they arrive and counts them. Runs on its own shards; the main thread
// starts it and collects the statistics.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "cli/bench/load_workers.h"
#include "cli/bench/watched.h"
#include "client/pull_request.h"
#include "client/topic_queues.h"
#include "net/client_security.h"

namespace gantry::cli {

struct ConsumeLoadOptions {
  net::ClientSecurity security{};
  client::PullOptions pull;
  int threads = 1;
  int connections = 4;              // they share the queues
  std::vector<std::string> groups;  // if set, one push consumer of all queues per group instead
  std::int64_t count = 0;           // messages to receive; 0 for no limit
  std::string mark_prefix;          // if set, measures end-to-end latency; see arrival_mark.h
};

class ConsumeLoad {
 public:
  struct Start {
    client::QueueAddress queue;
    std::int64_t offset = 0;
    std::optional<std::int64_t> stop_at;  // the load ends when all queues reach this offset
  };

  // `queues` must not be empty. Starts at once.
  ConsumeLoad(ConsumeLoadOptions options, const std::vector<Start>& queues);
  ~ConsumeLoad();
  ConsumeLoad(const ConsumeLoad&) = delete;
  ConsumeLoad& operator=(const ConsumeLoad&) = delete;

  // Returns the statistics since the last call.
  LoadStats take_stats();
  // Waits until `count` messages have arrived or every queue is at its end. Returns false if
  // `until` passes or `stop` is requested first.
  bool wait_done(const std::stop_token& stop, std::chrono::steady_clock::time_point until);
  // Like wait_done(), for a count that was unknown at the start, such as the messages sent.
  bool wait_count(std::int64_t count, const std::stop_token& stop,
                  std::chrono::steady_clock::time_point until);

 private:
  struct Progress {
    std::int64_t messages = 0;
    std::size_t queues_left = 0;
  };
  class Puller;
  const ConsumeLoadOptions options_;
  Watched<Progress> progress_;  // must outlive workers_
  LoadWorkers<Puller> workers_;
};

}  // namespace gantry::cli
