// SPDX-License-Identifier: Apache-2.0
// Whether a GantryCluster may take a Helm release, and the status that describes one it has.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <stop_token>

#include "operator/clusters/release.h"
#include "operator/common/custom_resource.h"

namespace gantry::ops {

// kInvalidArgument refuses the spec. `latest` is null if the release does not exist.
Result<void> check_ownership(kube::ApiClient& installer, const CustomResource& resource,
                             const Release* latest, const std::stop_token& stop);

// A resource that was only a report belongs to its release's ConfigMap, and would be deleted with
// it.
Result<void> remove_report_owner(kube::ApiClient& client, const CustomResource& resource,
                                 const std::stop_token& stop);

// For status.release: the service accounts that need rights beyond the namespace.
nlohmann::json service_accounts_of(const Release& release);

}  // namespace gantry::ops
