// SPDX-License-Identifier: Apache-2.0
// Simulated processes in virtual time. In this program, a runtime::Shard is such a process, and its
// name is the IP address of its machine (docs/internals/adr/0051-feature-simulation.md).
#pragma once

#include <string>

#include "runtime/shard.h"
#include "sim/sim_loop.h"
#include "sim/world.h"

namespace gantry::featuresim {

inline constexpr std::int64_t kSecond = 1000, kMinute = 60 * kSecond,
                              kHour = 60 * kMinute;  // in ms
inline constexpr const char* kClientIp = "10.0.1.1";

// Each seed runs in a child process of its own, which has one world.
void create_world(std::uint64_t seed);
sim::World& world();
inline std::int64_t now_ms() { return world().now_us() / 1000; }

// It is never destroyed, so that events may refer to it after its end.
struct Process {
  std::string ip;
  sim::SimLoop loop{world(), {}};
};

Process& process_of(const runtime::Shard& shard);
runtime::Shard& client_shard();

}  // namespace gantry::featuresim
