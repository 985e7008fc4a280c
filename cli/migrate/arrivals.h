// SPDX-License-Identifier: Apache-2.0
// Whether the clients of the source brokers have reached the target brokers.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cli/migrate/migration.h"

namespace gantry::cli {

// What one target set shows of one group in one topic.
struct GroupAtTarget {
  std::string set, topic;
  bool is_online = false;  // at any broker
  bool broadcasts = false;
  std::size_t members = 0;
  std::vector<std::string> unconnected{};  // members that only other brokers know
  // Of each queue, if the broker or the consumers say.
  std::optional<std::vector<std::int32_t>> readers{};
  // Broadcasting members that report no offset for one of the queues.
  std::vector<std::string> without_offsets{};
  std::int64_t backlog = 0;
  bool has_consumed = false;
};
// Why the group has not reached that set, or nullopt if nothing says so.
std::optional<std::string> absence_of(const GroupAtTarget& group);

// One sentence for each client that has not arrived, by the --ignore option that accepts this.
using Absences = std::map<std::string, std::string>;

// Checks the groups that consume `topics`, and the gRPC producers of those topics. Checks them
// again until all have arrived or `patience` is over.
Result<Absences> await_arrivals(Migration& migration, const client::Names& topics,
                                std::chrono::milliseconds patience);
// Fails with all absences.
Result<void> require_arrivals(Migration& migration, const client::Names& topics,
                              std::chrono::milliseconds patience);

// The topics that a target takes sends for, and delivers.
client::Names moved_topics(const Migration& migration);

}  // namespace gantry::cli
