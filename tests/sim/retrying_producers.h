// SPDX-License-Identifier: Apache-2.0
// Simulated producers of a topic with deduplication and a quota. They repeat every send until they
// get a response, and some responses are lost. Throws Violation.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/cluster.h"

namespace gantry::simtest {

class RetryingProducers {
 public:
  // `counts` outlives the cluster.
  RetryingProducers(Cluster& cluster, std::map<std::string, int>& counts)
      : cluster_(cluster), counts_(counts) {}

  void send_until(std::int64_t until_us);
  // The records that are still to be checked begin here.
  LogPosition needed_from() const;
  void check_done() const;

 private:
  struct Message {
    std::vector<LogPosition> appended;  // by any leader
    std::optional<LogPosition> acknowledged_at;
    bool is_done = false;  // a response has arrived
  };
  void attempt(std::size_t number);
  void serve(SimulatedBroker& broker, std::size_t number);
  void acknowledge(SimulatedBroker& broker, std::size_t number, LogPosition position);

  Cluster& cluster_;
  std::map<std::string, int>& counts_;
  std::vector<Message> messages_;
};

}  // namespace gantry::simtest
