// SPDX-License-Identifier: Apache-2.0
// `gantry-sidecar pair-node-ports`, a hook of the Helm chart. Clients that use the VIP channel dial
// the port two below the one in the route, but Kubernetes chooses each node port at random. This
// moves the node port `fast` of a Service to two below its node port `remoting`. Blocks.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "kube/service_account.h"

namespace gantry::sidecar {

// Returns what has been done, for people. It may be repeated. A port that cannot be had is no
// error, because all other clients work without it: the Service gets an Event with the remedy.
Result<std::string> pair_node_ports(const kube::ServiceAccount& account,
                                    const std::vector<std::string>& services);

}  // namespace gantry::sidecar
