// SPDX-License-Identifier: Apache-2.0
// Finds the broker sets that a command misses if it asks only leaders.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "cli/common/context.h"

namespace gantry::cli {

// Returns one member of each registered broker set that has no leader, by set name.
inline std::map<std::string, BrokerNode> sets_without_leader(Context& context) {
  std::map<std::string, BrokerNode> sets;
  const std::vector<BrokerNode> nodes = context.brokers().value_or(std::vector<BrokerNode>());
  for (const BrokerNode& node : nodes) sets.try_emplace(node.name, node);
  for (const BrokerNode& node : nodes) {
    if (node.master()) sets.erase(node.name);
  }
  return sets;
}

inline std::set<std::string> absent_sets(Context& context) {
  const auto names = context.name_server();
  return names ? (*names)->absent_sets() : std::set<std::string>();
}

}  // namespace gantry::cli
