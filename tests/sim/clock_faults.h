// SPDX-License-Identifier: Apache-2.0
// Wall clocks that somebody sets, by hours, while the set is under load: of one machine at a time,
// so that most members are right. Now and then the leader stores a probe, and every leader is asked
// how old the probes are: never older than they are.
#pragma once

#include <cstdint>
#include <deque>

#include "tests/sim/cluster.h"

namespace gantry::simtest {

class ClockFaults {
 public:
  explicit ClockFaults(Cluster& cluster) : cluster_(cluster) {}

  // Probes and checks until the virtual time `until_us`.
  void begin(std::int64_t until_us);
  // From now on no leader misjudges the age of a message.
  bool steps_are_written() const { return are_steps_written_; }
  // Sets the clock of one machine, and that of the last one right.
  void set_a_clock();

 private:
  struct Probe {
    LogPosition position;
    std::int64_t store_ms, at_us;
  };
  void tick(std::int64_t until_us);
  void await_first_steps();
  void store_probe(storage::Storage& storage);
  void check_ages(storage::Storage& storage) const;

  Cluster& cluster_;
  Node* wrong_ = nullptr;
  // The first leader has recorded the steps of its clock.
  bool are_steps_written_ = false;
  bool is_awaiting_ = false;
  std::deque<Probe> probes_;
};

}  // namespace gantry::simtest
