// SPDX-License-Identifier: Apache-2.0
#include "operator/clusters/installer.h"

#include "json/fields.h"
#include "json/parse.h"

namespace gantry::ops {
namespace {

constexpr const char* kInstallerAccount = "gantry-installer";
constexpr const char* kBindingLabel = "gantry.dev/binding";

std::string installer_binding_name(const config::ClusterOperatorConfig& config,
                                   const ClusterReference& cluster) {
  return config.rbac_prefix + "-installer-" + cluster.name;
}

}  // namespace

kube::ApiClientOptions cluster_api_options() {
  return {.answer_timeout = std::chrono::seconds(15),
          .body_bytes_max = 64UL << 20,
          .user_agent = "gantry-cluster-operator/" GANTRY_VERSION};
}

kube::ApiClientOptions installer_api_options(const config::ClusterOperatorConfig& config,
                                             const std::string& name_space) {
  kube::ApiClientOptions options = cluster_api_options();
  options.as_user = "system:serviceaccount:" + name_space + ":" + kInstallerAccount;
  options.as_group = config.rbac_prefix + ":installers";
  return options;
}

const kube::ObjectKind& role_binding_kind() {
  static const kube::ObjectKind kind{"rbac.authorization.k8s.io/v1", "RoleBinding", "rolebindings"};
  return kind;
}

kube::ApiResult<std::vector<kube::Object>> list_bindings(
    const config::ClusterOperatorConfig& config, kube::ApiClient& client, const std::string& role,
    const std::stop_token& stop) {
  std::vector<kube::Object> all;
  for (const std::string& name_space :
       config.namespaces.empty() ? std::vector<std::string>{""} : config.namespaces) {
    const auto listed = GANTRY_TRY(
        kube::Objects(client, role_binding_kind(), name_space)
            .select(std::string(kBindingLabel) + "=" + config.rbac_prefix + "-" + role, stop));
    all.insert(all.end(), listed.objects.begin(), listed.objects.end());
  }
  return all;
}

nlohmann::json binding_json(const config::ClusterOperatorConfig& config, const std::string& role,
                            const std::string& name, const std::string& account_namespace,
                            const std::string& account) {
  const std::string cluster_role = config.rbac_prefix + "-" + role;
  return {
      {"apiVersion", role_binding_kind().api_version},
      {"kind", role_binding_kind().kind},
      {"metadata", {{"name", name}, {"labels", {{kBindingLabel, cluster_role}}}}},
      {"roleRef",
       {{"apiGroup", "rbac.authorization.k8s.io"},
        {"kind", "ClusterRole"},
        {"name", cluster_role}}},
      {"subjects",
       nlohmann::json::array(
           {{{"kind", "ServiceAccount"}, {"name", account}, {"namespace", account_namespace}}})}};
}

InstallerBinding parse_installer_binding(const kube::Object& binding) {
  auto annotations = texts_at(parse_json(binding.json), "/metadata/annotations");
  return {.cluster = {binding.name_space, annotations["gantry.dev/cluster"]},
          .release = annotations["gantry.dev/release"],
          .delete_data = annotations["gantry.dev/delete-data"],
          .is_paused = annotations["gantry.dev/paused"] == "true"};
}

Result<void> bind_installer(const config::ClusterOperatorConfig& config, kube::ApiClient& client,
                            const InstallerBinding& binding, const std::stop_token& stop) {
  const std::string name = installer_binding_name(config, binding.cluster);
  nlohmann::json wanted =
      binding_json(config, "installer", name, binding.cluster.name_space, kInstallerAccount);
  wanted["metadata"]["annotations"] = {{"gantry.dev/cluster", binding.cluster.name},
                                       {"gantry.dev/release", binding.release},
                                       {"gantry.dev/delete-data", binding.delete_data},
                                       {"gantry.dev/paused", binding.is_paused ? "true" : "false"}};
  const auto applied = kube::Objects(client, role_binding_kind(), binding.cluster.name_space)
                           .apply(name, wanted.dump(), kClusterOperator, stop);
  if (!applied) return make_error(ErrorCode::kUnavailable, applied.error().describe());
  return {};
}

Result<void> unbind_installer(const config::ClusterOperatorConfig& config, kube::ApiClient& client,
                              const ClusterReference& cluster, const std::stop_token& stop) {
  const auto removed = kube::Objects(client, role_binding_kind(), cluster.name_space)
                           .remove(installer_binding_name(config, cluster), stop);
  if (removed || removed.error().is_status(kube::kHttpNotFound)) return {};
  return make_error(ErrorCode::kUnavailable, removed.error().describe());
}

}  // namespace gantry::ops
