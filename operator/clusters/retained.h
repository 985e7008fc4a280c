// SPDX-License-Identifier: Apache-2.0
// A copy of the last revision of a deleted cluster whose volumes were kept. A new resource of the
// same name is installed with that chart, version and broker sets. Blocking.
#pragma once

#include <optional>

#include "operator/clusters/helm.h"

namespace gantry::ops {

struct RetainedRelease {
  Release release{};
  std::int64_t sets = 0;      // includes the sets that a failed revision has added
  std::int64_t replicas = 0;  // includes the members that may not have left yet
};

// Returns the members per set when all were last ready, or 0 if they never were. The number is kept
// on a ConfigMap of the release, because the status is lost when the resource is deleted.
Result<std::int64_t> read_settled_replicas(kube::ApiClient& installer, const HelmTarget& target,
                                           const Release& release, const std::stop_token& stop);
Result<void> store_settled_replicas(kube::ApiClient& installer, const HelmTarget& target,
                                    const Release& release, std::int64_t replicas,
                                    const std::stop_token& stop);

// Call before uninstalling the release. If no revision has succeeded, an earlier copy is kept.
Result<void> retain_release(kube::ApiClient& installer, const HelmTarget& target,
                            const Revisions& revisions, const std::stop_token& stop);
// Returns nullopt if there is no retained release, or its volumes are gone.
Result<std::optional<RetainedRelease>> read_retained(kube::ApiClient& installer,
                                                     const HelmTarget& target,
                                                     const std::stop_token& stop);
Result<void> remove_retained(kube::ApiClient& installer, const HelmTarget& target,
                             const std::stop_token& stop);

}  // namespace gantry::ops
