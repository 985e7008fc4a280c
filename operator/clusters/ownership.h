// SPDX-License-Identifier: Apache-2.0
// Decides whether a GantryCluster may manage a Helm release, and describes it for the status.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <stop_token>

#include "operator/clusters/release.h"
#include "operator/common/custom_resource.h"

namespace gantry::ops {

// Rejects the spec with kInvalidArgument. `latest` is null if the release does not exist.
Result<void> check_ownership(kube::ApiClient& installer, const CustomResource& resource,
                             const Release* latest, const std::stop_token& stop);

// Removes the owner reference of a GantryCluster that was only a status report. Otherwise it would
// be deleted with its release's ConfigMap.
Result<void> remove_report_owner(kube::ApiClient& client, const CustomResource& resource,
                                 const std::stop_token& stop);

// For status.release: the service accounts that need rights beyond the namespace.
nlohmann::json service_accounts_of(const Release& release);

}  // namespace gantry::ops
