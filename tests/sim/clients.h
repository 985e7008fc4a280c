// SPDX-License-Identifier: Apache-2.0
// Producers, and consumer groups that pull, pop, keep an order and read lite topics, on the
// messaging core of the simulated brokers. What they are promised: see each of them.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>

#include "tests/sim/consumers.h"
#include "tests/sim/ledger.h"
#include "tests/sim/lite_clients.h"
#include "tests/sim/orderly_clients.h"
#include "tests/sim/producers.h"
#include "tests/sim/retrying_producers.h"
#include "tests/sim/takers.h"

namespace gantry::simtest {

class Clients {
 public:
  // `counts` outlives the cluster.
  Clients(Cluster& cluster, std::map<std::string, int>& counts)
      : ledger_(cluster.world),
        producers_(cluster, ledger_),
        consumers_(cluster, ledger_, producers_),
        orderly_(cluster, counts),
        takers_(cluster, counts),
        lites_(cluster, counts),
        retrying_(cluster, counts),
        options_(cluster.options) {}

  // The consumers come and go for as long as the producers send.
  void begin(std::int64_t until_us) {
    producers_.send_until(until_us);
    consumers_.begin(until_us);
    orderly_.begin(until_us);
    if (options_.pops) takers_.begin(until_us);
    if (options_.lites) lites_.begin(until_us);
    if (options_.retries) retrying_.send_until(until_us);
  }
  // Retention would spare the log from here on.
  LogPosition needed_from() const {
    LogPosition needed = ledger_.needed_from();
    if (options_.pops) needed = std::min(needed, takers_.needed_from());
    if (options_.lites) needed = std::min(needed, lites_.needed_from());
    return std::min(needed, retrying_.needed_from());
  }
  // Everything is consumed. Throws Violation.
  void check_done() {
    ledger_.check_all_consumed();
    consumers_.check_done();
    if (options_.pops) takers_.check_done();
    if (options_.lites) lites_.check_done();
    retrying_.check_done();
  }

 private:
  Ledger ledger_;
  Producers producers_;
  Consumers consumers_;
  OrderlyClients orderly_;
  Takers takers_;
  LiteClients lites_;
  RetryingProducers retrying_;
  const ClusterOptions& options_;
};

}  // namespace gantry::simtest
