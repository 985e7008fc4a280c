// SPDX-License-Identifier: Apache-2.0
// The threads of a load generator. Each runs a shard with some of the connections and counts their
// results. Only the main thread calls these methods.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "cli/bench/load_stats.h"
#include "runtime/shard.h"

namespace gantry::cli {

// Splits `count` messages evenly over the connections, and returns how many connection `index`
// gets.
inline std::int64_t count_for_connection(std::int64_t count, int connections, int index) {
  return count / connections + (index < count % connections ? 1 : 0);
}

// A Connection is constructed on the main thread, and started and destroyed on its shard.
template <class Connection>
class LoadWorkers {
 public:
  struct Worker {
    explicit Worker(const std::string& name) : shard(name) {}
    ~Worker() {
      shard.post([this] { connections.clear(); });
      shard.stop();
      shard.join();
    }
    template <class... Arguments>
    void add(Arguments&&... arguments) {
      connections.push_back(
          std::make_unique<Connection>(shard, stats, std::forward<Arguments>(arguments)...));
    }
    void post_to_all(auto action) {
      shard.post([this, action] {
        for (auto& connection : connections) action(*connection);
      });
    }

    runtime::Shard shard;
    LoadStats stats;
    std::vector<std::unique_ptr<Connection>> connections;
  };

  // Starts the threads. For each connection index i, `populate(worker, i)` must add the connection
  // to `worker`. Workers are assigned round-robin.
  void start(const std::string& name, int threads, int connections, auto populate) {
    threads = std::clamp(threads, 1, connections);
    for (int number = 0; number < threads; ++number) {
      workers_.push_back(std::make_unique<Worker>(name + "-" + std::to_string(number)));
      Worker& worker = *workers_.back();
      for (int i = number; i < connections; i += threads) populate(worker, i);
      worker.post_to_all([](Connection& connection) { connection.start(); });
      worker.shard.start();
    }
  }

  // Runs `action(connection)` later, on the shard of each connection.
  void post_to_all(const auto& action) {
    for (auto& worker : workers_) worker->post_to_all(action);
  }

  LoadStats take_stats() {
    LoadStats sum;
    for (auto& worker : workers_)
      worker->shard.call([&] { sum.merge(std::exchange(worker->stats, {})); });
    return sum;
  }

 private:
  std::vector<std::unique_ptr<Worker>> workers_;
};

}  // namespace gantry::cli
