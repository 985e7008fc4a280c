// SPDX-License-Identifier: Apache-2.0
// Keeps the load spread over a group's consumers while a topic has old and new queues. Clients
// share queues out in blocks, so a consumer could get only old queues, which receive nothing more.
// gRPC consumers poll the queues in turn, and wait at each old one. A drained topic is therefore
// closed on the sources. A topic that will drain slowly gets so many new queues that every block
// has some.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>

#include "cli/migrate/holdings.h"

namespace gantry::cli {

enum class Drain : std::uint8_t { kDone, kSoon, kSlow };
// How long consumers must still read the topic on the source that has these holdings.
Drain drain_of(const std::string& topic, const Holdings& holdings, const AwaitedTopics& awaited,
               const IgnoredNames& ignored);

// Returns the total number of new queues for a topic that drains slowly.
std::int32_t queues_beside_old_ones(std::int32_t old_queues, std::size_t consumers);

// The topics that will drain slowly, each with the most consumers that share it in one group.
using SlowTopics = std::map<std::string, std::size_t, std::less<>>;
Result<SlowTopics> find_slow_topics(const Migration& migration);

// Whether close_drained_topics() would close one on this source.
bool has_topic_to_close(const Migration& migration, const MigrationSet& source,
                        const Holdings& holdings);
// Also makes a closed topic readable again if messages have arrived there. `switched` is when the
// last topic became read-only.
Result<void> close_drained_topics(Migration& migration,
                                  std::chrono::steady_clock::time_point switched);

}  // namespace gantry::cli
