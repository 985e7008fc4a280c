// SPDX-License-Identifier: Apache-2.0
// The rights that releases need beyond their own namespace. Helm cannot grant them, because it runs
// as the installer, so the operator binds fixed ClusterRoles of its chart.
#pragma once

#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "config/cluster_operator_config.h"
#include "operator/common/custom_resource.h"

namespace gantry::ops {

using Clusters = std::map<ClusterReference, CustomResource>;

struct Grants {
  using Account = std::pair<std::string, std::string>;  // namespace and name
  std::set<Account> node_readers{}, volume_managers{};
  // Each account is paired with the namespace whose resources it serves.
  std::set<std::pair<std::string, Account>> tenants{};

  bool operator==(const Grants&) const = default;
};

// Whether the cluster's own operator serves the resources of that namespace.
bool allows(const CustomResource& cluster, const std::string& name_space);

// Access to another namespace needs both sides: the cluster allows it, and one of `resources`
// (topics, consumer groups and users) there names the cluster.
Grants wanted_grants(const Clusters& clusters, const std::vector<CustomResource>& resources);

// Also revokes the grants that are not in `grants`.
Result<void> apply_grants(const config::ClusterOperatorConfig& config, kube::ApiClient& client,
                          const Grants& grants, const std::stop_token& stop);

}  // namespace gantry::ops
