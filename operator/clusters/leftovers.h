// SPDX-License-Identifier: Apache-2.0
// Removes the objects and fields left by a failed or interrupted revision. Helm compares only with
// the last successful revision, so it never removes them. Blocking.
#pragma once

#include "operator/clusters/helm.h"

namespace gantry::ops {

// Deletes the objects and hooks of `failed` that `current` lacks, except volume claims and Secrets.
Result<void> remove_left_objects(kube::ApiClient& installer, const HelmTarget& target,
                                 const Release& failed, const Release& current,
                                 const std::stop_token& stop);
// Removes the fields and list items that only `failed` has from the objects of `current`.
Result<void> remove_left_fields(kube::ApiClient& installer, const HelmTarget& target,
                                const Release& failed, const Release& current,
                                const std::stop_token& stop);

// Builds the JSON merge patch for remove_left_fields(). It keeps map keys that others have added.
nlohmann::json removal_patch(const nlohmann::json& failed, const nlohmann::json& current);

}  // namespace gantry::ops
