// SPDX-License-Identifier: Apache-2.0
#include "operator/clusters/uninstall.h"

#include <algorithm>
#include <array>
#include <functional>

#include "kube/pods.h"
#include "logging/log.h"
#include "operator/clusters/leftovers.h"
#include "operator/clusters/retained.h"

namespace gantry::ops {
namespace {

constexpr Logger kLog("operator");

Result<void> remove_selected(kube::Objects objects, const std::string& labels,
                             const std::function<bool(const std::string&)>& is_meant,
                             const std::stop_token& stop) {
  const auto listed = objects.select(labels, stop);
  if (!listed) return make_error(ErrorCode::kUnavailable, listed.error().describe());
  for (const kube::Object& object : listed->objects) {
    if (!is_meant(object.name)) continue;
    const auto removed = objects.remove(object.name, stop);
    if (!removed && !removed.error().is_status(kube::kHttpNotFound))
      return make_error(ErrorCode::kUnavailable, removed.error().describe());
  }
  return {};
}

Result<void> delete_data(kube::ApiClient& installer, const InstallerBinding& binding,
                         const std::stop_token& stop) {
  const std::string& name_space = binding.cluster.name_space;
  GANTRY_TRY(remove_selected(
      {installer, {.plural = "persistentvolumeclaims"}, name_space},
      "app.kubernetes.io/name=gantry,app.kubernetes.io/instance=" + binding.release,
      [](const std::string& name) {
        return name.starts_with("store-") || name.starts_with("data-");
      },
      stop));
  return remove_selected(
      {installer, {.plural = "secrets"}, name_space}, "app.kubernetes.io/part-of=gantry",
      [&](const std::string& name) { return is_generated_secret(name, binding.delete_data); },
      stop);
}

}  // namespace

bool is_generated_secret(std::string_view name, std::string_view prefix) {
  constexpr std::array<std::string_view, 6> kSuffixes{"-access",    "-members",  "-console",
                                                      "-authority", "-http-tls", "-namesrv-tls"};
  constexpr std::string_view kSet = "-broker-";
  if (!name.starts_with(prefix)) return false;
  name.remove_prefix(prefix.size());
  if (!name.starts_with(kSet)) return std::ranges::count(kSuffixes, name) > 0;
  const std::size_t end = name.find_first_not_of("0123456789", kSet.size());
  return end != std::string_view::npos && end > kSet.size() && name.substr(end) == "-tls";
}

Result<void> uninstall_cluster(const ClusterDependencies& dependencies, InstallerBinding binding,
                               bool deletes_data, const std::stop_token& stop) {
  const ClusterReference& cluster = binding.cluster;
  if (!kube::is_object_name(cluster.name) || !kube::is_object_name(binding.release) ||
      binding.release.starts_with('-'))
    return make_error(ErrorCode::kCorrupt, "its RoleBinding has invalid annotations");
  kube::ApiClient own(dependencies.account, cluster_api_options());
  kube::ApiClient installer(dependencies.account,
                            installer_api_options(dependencies.config, cluster.name_space));
  // Ask the API server, because the operator's copy of the resources may be stale.
  const auto resource =
      kube::Objects(own, cluster_kind(), cluster.name_space).get(cluster.name, stop);
  if (resource) return {};
  if (!resource.error().is_status(kube::kHttpNotFound))
    return make_error(ErrorCode::kUnavailable, resource.error().describe());
  if (binding.is_paused) {
    kLog.warn("GantryCluster {}/{} was deleted while paused; its release keeps running",
              cluster.name_space, cluster.name);
    return unbind_installer(dependencies.config, own, cluster, stop);
  }

  const HelmTarget target{cluster.name_space, binding.release,
                          [&] { return stop.stop_requested(); }};
  const auto revisions =
      GANTRY_TRY(ReleaseReader(installer, cluster.name_space).read(binding.release, stop));
  if (const auto& release = revisions.latest) {
    // An adoption that never succeeded leaves the release to its owner.
    const Release& current = revisions.deployed ? *revisions.deployed : *release;
    if (current.managed_by() != cluster.name)
      return unbind_installer(dependencies.config, own, cluster, stop);
    // Volumes that an earlier resource has retained belong to this one only once it is installed.
    const auto retained = GANTRY_TRY(read_retained(installer, target, stop));
    const bool owns_data = revisions.deployed || !retained;
    if (const ManifestObject* cli = release->find("ConfigMap", "cli");
        cli != nullptr && deletes_data && owns_data) {
      binding.delete_data = cli->name.substr(0, cli->name.rfind("-cli"));
      GANTRY_TRY(bind_installer(dependencies.config, own, binding, stop));
    }
    if (binding.delete_data.empty()) GANTRY_TRY(retain_release(installer, target, revisions, stop));
    // Helm deletes only the objects of the latest revision, and no hooks.
    auto others = revisions.failed;
    others.push_back(release);
    if (revisions.deployed && revisions.deployed != release) others.push_back(revisions.deployed);
    for (const auto& other : others)
      GANTRY_TRY(remove_left_objects(installer, target, *other, *release, stop));
    GANTRY_TRY(dependencies.helm.uninstall(target));
  }
  if (!binding.delete_data.empty()) {
    GANTRY_TRY(delete_data(installer, binding, stop));
    GANTRY_TRY(remove_retained(installer, target, stop));
  }
  kLog.info("GantryCluster {}/{} was deleted; its release is uninstalled data={}",
            cluster.name_space, cluster.name, binding.delete_data.empty() ? "kept" : "deleted");
  return unbind_installer(dependencies.config, own, cluster, stop);
}

}  // namespace gantry::ops
