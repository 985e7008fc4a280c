// SPDX-License-Identifier: Apache-2.0
#include "operator/common/broker_sets.h"

#include "protocol/cluster_info.h"

namespace gantry::ops {
namespace {

BrokerSet find_set(const protocol::ClusterInfo& info, const std::string& cluster,
                   const std::string& name) {
  BrokerSet set{.name = name};
  const auto found = info.broker_addr_table.find(name);
  if (found == info.broker_addr_table.end()) {
    set.problem = "broker set " + name + " is not registered at the NameServer";
    return set;
  }
  if (found->second.cluster != cluster) {
    set.problem = "broker set " + name + " belongs to the cluster " + found->second.cluster +
                  ", not to " + cluster;
    return set;
  }
  for (const auto& [id, address] : found->second.broker_addrs) {
    if (id == protocol::kMasterBrokerId) set.leader = address;
    set.members.push_back(address);
  }
  if (set.leader.empty()) set.problem = "broker set " + name + " has no leader";
  return set;
}

}  // namespace

Result<std::vector<BrokerSet>> find_sets(client::NameServer& names, const std::string& cluster,
                                         const std::vector<std::string>& wanted,
                                         const std::vector<std::string>& leaving) {
  const auto info = GANTRY_TRY(names.cluster_info());
  std::vector<BrokerSet> sets;
  for (const std::string& name : wanted) sets.push_back(find_set(info, cluster, name));
  for (const std::string& name : leaving) {
    if (!info.broker_addr_table.contains(name)) continue;
    sets.push_back(find_set(info, cluster, name));
    sets.back().is_draining = true;
  }
  return sets;
}

}  // namespace gantry::ops
