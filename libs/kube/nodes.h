// SPDX-License-Identifier: Apache-2.0
// The cluster's nodes, with the properties that determine where a pod may run.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <stop_token>
#include <string>
#include <vector>

#include "kube/api_client.h"

namespace gantry::kube {

struct Node {
  std::string name{};
  std::string zone{};    // empty if it has no zone label
  bool eligible = true;  // the pod's node selector, node affinity and tolerations allow it
  bool usable = true;    // it is ready and not cordoned
};

// `pod_spec` may be anything with the fields nodeSelector, affinity and tolerations.
Node parse_node(const nlohmann::json& node, const nlohmann::json& pod_spec);

ApiResult<std::vector<Node>> list_nodes(ApiClient& client, const nlohmann::json& pod_spec,
                                        const std::stop_token& stop = {});

}  // namespace gantry::kube
