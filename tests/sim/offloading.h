// SPDX-License-Identifier: Apache-2.0
// Tiered storage in a simulation: trims, collections, faults of the bucket, full disks and
// corruption. Throws Violation if a message is neither local nor offloaded, an object is deleted
// while it is needed, or one leaks.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "tests/sim/cluster.h"
#include "tests/sim/expected_queues.h"
#include "tests/sim/operator.h"

namespace gantry::simtest {

class Offloading {
 public:
  // `counts` outlives the cluster.
  Offloading(Cluster& cluster, Operator& members, std::map<std::string, int>& counts);

  // The bucket fails until then.
  void begin(std::int64_t until_us);
  // Waits for all uploads and deletions, and compares the bucket with the committed log.
  void check_done();

 private:
  void inject_fault(std::int64_t until_us);
  void corrupt_leader();
  void read_all_queues();
  void trim();
  void collect();
  void repeat_step();
  void watch_catalog();
  void check_removal(const std::string& name);
  void check_recovery_point(const std::string& lineage);
  void check_messages(const state::StateMachine& state);
  void check_for_orphans(const state::TierTable& catalog) const;
  Node& leader();

  Cluster& cluster_;
  Operator& operator_;
  std::map<std::string, int>& counts_;
  const std::unique_ptr<bucket::Bucket> bucket_;  // never fails
  LogPosition newest_applied_;
  std::int64_t outage_from_us_ =
      INT64_MAX;  // the bucket is down and the disks are full until healing
  std::map<std::string, std::int64_t> last_live_us_;  // by upload: when it was in the catalog
  std::string checked_point_;
  bool has_new_removals_ = false;
};

}  // namespace gantry::simtest
