// SPDX-License-Identifier: Apache-2.0
// One seed: load on a broker set while machines, disks, clocks and the network fail, then healing.
// Throws Violation when a guarantee is broken.
#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace gantry::simtest {

class Cluster;

struct RunResult {
  static RunResult of(const Cluster& cluster, std::map<std::string, int> faults);

  std::uint64_t acknowledged = 0;
  std::uint64_t committed_bytes = 0;
  std::uint64_t trace = 0;  // equal for equal seeds
  std::int64_t virtual_ms = 0;
  std::uint64_t steps = 0;            // events, and what was done to disks
  std::map<std::string, int> faults;  // how often each happened
};

// What a seed means. A new kind of fault makes a new generation, so that seeds that have failed
// once stay what they were.
enum class Generation : std::uint8_t {
  kFixedMembers = 1,
  kChangingMembers = 2,  // and disks that are lost
  kElectionStorms = 3,   // and appends of few records; compares queues as well
  kSubscriptions = 4,    // of consumer groups are in the load
  kSnapshotPieces = 5,   // snapshots go in small pieces
  kTopicsAgain = 6,      // topics are deleted and made again, queues are rebuilt
  kClocksSet = 7,        // clocks are set by hours, one at a time; ages are checked
  kStranger = 8,         // somebody speaks to members without being one
  kMaintenance = 9,      // members are in maintenance, some of them to the end
  kClients = 10,         // members are whole brokers, with producers and consumers
  kTimers = 11,          // some messages have a delivery time of their own
  kPops = 12,            // some consumers take messages by POP
  kLites = 13,           // some messages are in lite topics
  kLostCaches = 14,      // volumes lose their page cache while the machine runs on
  kPods = 100,           // a scenario of its own: sidecars let the members follow their pods
  kTiered = 101,         // all of kLostCaches, with tiered storage and a failing bucket
  kRetries = 102,        // all of kLostCaches, with deduplication and a quota
};
constexpr Generation kNewestGeneration = Generation::kLostCaches;

RunResult run_seed(std::uint64_t seed, Generation generation);
RunResult run_pod_churn(std::uint64_t seed);

}  // namespace gantry::simtest
