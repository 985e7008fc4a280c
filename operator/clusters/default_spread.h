// SPDX-License-Identifier: Apache-2.0
// The default of broker.requireSpread for a new managed cluster.
#pragma once

#include <nlohmann/json.hpp>
#include <span>
#include <stop_token>
#include <string>
#include <vector>

#include "base/result.h"
#include "kube/nodes.h"
#include "operator/common/custom_resource.h"

namespace gantry::ops {

// Returns "node" and "zone", each only if at least three of that kind are usable.
std::vector<std::string> possible_spread(std::span<const kube::Node> nodes);

// Returns possible_spread() for a new cluster. Empty if the cluster has its own rules, or volumes
// that may be tied to one node.
Result<std::vector<std::string>> default_spread(kube::ApiClient& own, kube::ApiClient& installer,
                                                const CustomResource& resource,
                                                const std::stop_token& stop);

}  // namespace gantry::ops
