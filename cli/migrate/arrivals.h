// SPDX-License-Identifier: Apache-2.0
// Checks whether the clients of the source brokers have reached the target brokers.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cli/migrate/migration.h"

namespace gantry::cli {

// The state of one group in one topic, as one target set sees it.
struct GroupAtTarget {
  std::string set, topic;
  bool is_online = false;  // at any broker
  bool broadcasts = false;
  std::size_t members = 0;
  std::vector<std::string> unconnected{};  // members that only other brokers know
  // The number of readers per queue, if the broker or the consumers report it.
  std::optional<std::vector<std::int32_t>> readers{};
  // Broadcasting members that report no offset for one of the queues.
  std::vector<std::string> without_offsets{};
  std::int64_t backlog = 0;
  bool has_consumed = false;
};
// Returns why the group has not reached that set, or nullopt if there is no sign of a problem.
std::optional<std::string> absence_of(const GroupAtTarget& group);

// One sentence for each client that has not arrived, keyed by the --ignore option that waives it.
using Absences = std::map<std::string, std::string>;

// Checks the groups that consume `topics`, and the gRPC producers of those topics. Checks them
// again until all have arrived or `patience` is over.
Result<Absences> await_arrivals(Migration& migration, const client::Names& topics,
                                std::chrono::milliseconds patience);
// Like await_arrivals(), but fails with a list of all absences.
Result<void> require_arrivals(Migration& migration, const client::Names& topics,
                              std::chrono::milliseconds patience);

// Returns the topics for which a target accepts sends and delivers messages.
client::Names moved_topics(const Migration& migration);

}  // namespace gantry::cli
