// SPDX-License-Identifier: Apache-2.0
// The state of this pod's own namespace. A Role in that namespace is sufficient to read it.
#pragma once

#include <stop_token>
#include <string>

#include "kube/api_client.h"

namespace gantry::kube {

// Whether the namespace is being deleted. Kubernetes deletes its pods first, then their owners.
ApiResult<bool> is_ending(ApiClient& client, const std::string& name_space,
                          const std::stop_token& stop = {});

}  // namespace gantry::kube
