// SPDX-License-Identifier: Apache-2.0
// What a command that asks only leaders has left out.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "cli/common/context.h"

namespace gantry::cli {

// One member of each broker set that is registered, but has no leader. By the set's name.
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
