// SPDX-License-Identifier: Apache-2.0
// Finds the Services of a release that wait for a load balancer. Blocking.
#pragma once

#include <stop_token>
#include <string>
#include <vector>

#include "operator/clusters/release.h"

namespace gantry::ops {

// The names of the Services of the type LoadBalancer that have no address.
Result<std::vector<std::string>> pending_load_balancers(kube::ApiClient& installer,
                                                        const std::string& name_space,
                                                        const Release& release,
                                                        const std::stop_token& stop);

}  // namespace gantry::ops
