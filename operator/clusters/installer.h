// SPDX-License-Identifier: Apache-2.0
// The installer is the identity that reads and changes a release. The operator impersonates it, and
// it has rights in one namespace only. Anyone who can write Secrets there can forge Helm's record
// of a release, so Helm must not run with the operator's own rights.
//
// Each cluster has one RoleBinding for the installer. Since there are no finalizers, the bindings
// also record which releases to uninstall when their resources are gone.
#pragma once

#include <stop_token>
#include <string>
#include <vector>

#include "config/cluster_operator_config.h"
#include "kube/objects.h"
#include "operator/common/custom_resource.h"

namespace gantry::ops {

inline constexpr const char* kClusterOperator = "gantry-cluster-operator";  // field manager

kube::ApiClientOptions cluster_api_options();
kube::ApiClientOptions installer_api_options(const config::ClusterOperatorConfig& config,
                                             const std::string& name_space);

const kube::ObjectKind& role_binding_kind();
// The operator's RoleBindings to the ClusterRole PREFIX-`role`, in all its namespaces.
kube::ApiResult<std::vector<kube::Object>> list_bindings(
    const config::ClusterOperatorConfig& config, kube::ApiClient& client, const std::string& role,
    const std::stop_token& stop);
// Builds a RoleBinding for a service account, in the form that list_bindings() finds.
nlohmann::json binding_json(const config::ClusterOperatorConfig& config, const std::string& role,
                            const std::string& name, const std::string& account_namespace,
                            const std::string& account);

struct InstallerBinding {
  ClusterReference cluster{};
  std::string release{};
  // The name prefix of the release's Secrets. Set only after the operator has seen the deletion of
  // a resource with deletionPolicy Delete.
  std::string delete_data{};
  bool is_paused = false;  // the resource was paused or in a dry run when last seen
};

InstallerBinding parse_installer_binding(const kube::Object& binding);
Result<void> bind_installer(const config::ClusterOperatorConfig& config, kube::ApiClient& client,
                            const InstallerBinding& binding, const std::stop_token& stop);
Result<void> unbind_installer(const config::ClusterOperatorConfig& config, kube::ApiClient& client,
                              const ClusterReference& cluster, const std::stop_token& stop);

}  // namespace gantry::ops
