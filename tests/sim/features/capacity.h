// SPDX-License-Identifier: Apache-2.0
// The administrator's part of the feature `sets`: sets are added and removed, and topics get other
// sets. It shares the administrator's fiber. Calls block.
#pragma once

#include "tests/sim/features/operator.h"

namespace gantry::featuresim {

class Capacity {
 public:
  using StartConsumers = std::function<void(const Group&)>;

  Capacity(Cluster& cluster, Workload& workload, Ledger& ledger, Admin& admin,
           StartConsumers start_consumers);

  void start_operator();
  void take_random_step();
  // Without faults, every move and removal must come to an end.
  void finish();

 private:
  void add_set();
  void move(Topic& topic);
  void stop_a_group(const Topic& topic);
  void begin_removal();
  // Returns what it waits for; empty: nothing.
  std::string continue_removal();
  void close_last_set();
  void remove_last_set();

  Cluster& cluster_;
  Workload& workload_;
  Ledger& ledger_;
  Admin& admin_;
  const StartConsumers start_consumers_;
  Operator operator_{cluster_, workload_, ledger_, admin_};
  Dice dice_ = dice_for("capacity");
  std::int64_t next_change_ms_ = 0, closed_ms_ = 0;
};

}  // namespace gantry::featuresim
