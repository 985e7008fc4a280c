// SPDX-License-Identifier: Apache-2.0
// Explains why pods do not start. An empty result means that Kubernetes reports no problem.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <stop_token>
#include <string>

#include "kube/api_client.h"

namespace gantry::kube {

// For an entry of status.containerStatuses: an image or configuration error, or its last output.
std::string container_problem(const nlohmann::json& status);
std::string scheduling_problem(const nlohmann::json& pod);
// Returns either of the problems above.
std::string pod_problem(const nlohmann::json& pod);
// For a StatefulSet, Deployment or Job, returns a pod's problem, or why no pod can be created.
// Needs the permission to list pods and Events.
std::string workload_problem(ApiClient& client, const nlohmann::json& workload,
                             const std::stop_token& stop);

}  // namespace gantry::kube
