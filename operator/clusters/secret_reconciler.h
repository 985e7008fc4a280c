// SPDX-License-Identifier: Apache-2.0
// Keeps the generated Secrets of a managed cluster usable. Those that a hook must not replace are
// copied to the Secret gantry.secrets.RELEASE, which belongs to the GantryCluster, and restored
// from there. Blocking. Use only on the thread of the client and events, which must outlive this.
#pragma once

#include <stop_token>
#include <string>

#include "operator/clusters/secret_plan.h"
#include "operator/common/custom_resource.h"

namespace gantry::ops {

Result<SecretsByName> read_secrets(kube::ApiClient& installer, const std::string& name_space,
                                   const NeededSecrets& needed);

class SecretReconciler {
 public:
  SecretReconciler(kube::ApiClient& installer, kube::Events& events)
      : installer_(installer), events_(events) {}

  // Restores and copies Secrets, except in a dry run. The returned plan says what is left to do.
  Result<SecretPlan> pass(const CustomResource& cluster, const Release& installed,
                          const std::stop_token& stop);
  // Fails if the hooks of `next` would replace a Secret that the running servers depend on.
  Result<void> prepare_hooks(const CustomResource& cluster, const Release& installed,
                             const Release& next, const std::stop_token& stop);

 private:
  kube::ApiClient& installer_;
  kube::Events& events_;
  std::string parsed_;  // the revision from which needed_ was computed
  NeededSecrets needed_;
};

}  // namespace gantry::ops
