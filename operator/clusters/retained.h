// SPDX-License-Identifier: Apache-2.0
// A copy of the last revision of a cluster that was deleted and has kept its volumes. A resource of
// the same name returns with that chart, version and broker sets. Blocks.
#pragma once

#include <optional>

#include "operator/clusters/helm.h"

namespace gantry::ops {

struct RetainedRelease {
  Release release{};
  std::int64_t sets = 0;      // a failed revision may have added some
  std::int64_t replicas = 0;  // members may not have left yet
};

// The members of each set when all were last ready; 0: they never were. It is kept on a ConfigMap
// of the release, because the resource loses its status when it is deleted.
Result<std::int64_t> read_settled_replicas(kube::ApiClient& installer, const HelmTarget& target,
                                           const Release& release, const std::stop_token& stop);
Result<void> store_settled_replicas(kube::ApiClient& installer, const HelmTarget& target,
                                    const Release& release, std::int64_t replicas,
                                    const std::stop_token& stop);

// Before the release is uninstalled. Without a successful revision, an earlier copy stays.
Result<void> retain_release(kube::ApiClient& installer, const HelmTarget& target,
                            const Revisions& revisions, const std::stop_token& stop);
// nullopt: there is none, or its volumes are gone.
Result<std::optional<RetainedRelease>> read_retained(kube::ApiClient& installer,
                                                     const HelmTarget& target,
                                                     const std::stop_token& stop);
Result<void> remove_retained(kube::ApiClient& installer, const HelmTarget& target,
                             const std::stop_token& stop);

}  // namespace gantry::ops
