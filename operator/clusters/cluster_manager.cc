// SPDX-License-Identifier: Apache-2.0
#include "operator/clusters/cluster_manager.h"

#include <pthread.h>

#include <utility>

#include "json/fields.h"
#include "logging/log.h"
#include "operator/clusters/installer.h"
#include "operator/clusters/uninstall.h"
#include "operator/clusters/unserved.h"

namespace gantry::ops {
namespace {

constexpr Logger kLog("operator");
constexpr std::chrono::milliseconds kManagerTick{250};

// Everything about the clusters that serve_namespaces() depends on. The rest of each status changes
// every ten seconds, which must not cause a pass over all topics.
std::string summary_for_namespaces(const Clusters& clusters) {
  nlohmann::json summary = nlohmann::json::array();
  for (const auto& [reference, cluster] : clusters) {
    summary.push_back({cluster.uid, cluster.generation,
                       value_at(cluster.status, "/allowedNamespaces"),
                       value_at(cluster.status, "/release/serviceAccounts")});
  }
  return summary.dump();
}

}  // namespace

ClusterManager::ClusterManager(const ClusterDependencies& dependencies,
                               const std::string& name_space)
    : dependencies_(dependencies),
      client_(dependencies.account, cluster_api_options()),
      events_(client_, name_space, {.component = kClusterOperator, .pod = dependencies.pod}),
      lease_(kube::ApiClient(dependencies.account, cluster_api_options()), name_space,
             {.name = dependencies.config.rbac_prefix + "-leader", .holder = dependencies.pod},
             [this] { changed_ = true; }) {
  const std::vector<std::string>& watched = dependencies.config.namespaces;
  for (const std::string& scope : watched.empty() ? std::vector<std::string>{""} : watched) {
    const auto copy_of = [&](const kube::ObjectKind& kind) {
      const auto note = [this, is_cluster = kind.kind == cluster_kind().kind] {
        if (!is_cluster) resources_changed_ = true;
        changed_ = true;
      };
      return Copy{kind, std::make_unique<kube::ObjectCopy>(
                            kube::ApiClient(dependencies.account, cluster_api_options()), kind,
                            scope, note, kube::ObjectCopy::Options())};
    };
    cluster_copies_.push_back(copy_of(cluster_kind()));
    resource_copies_.push_back(copy_of(gantry_kind("GantryTopic", "gantrytopics")));
    resource_copies_.push_back(copy_of(gantry_kind("GantryConsumerGroup", "gantryconsumergroups")));
    resource_copies_.push_back(copy_of(gantry_kind("GantryUser", "gantryusers")));
  }
}

void ClusterManager::start() {
  for (const auto* copies : {&cluster_copies_, &resource_copies_}) {
    for (const Copy& copy : *copies) copy.objects->start();
  }
  lease_.start();
  thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
}

void ClusterManager::stop() {
  thread_.request_stop();
  if (thread_.joinable()) thread_.join();
  workers_.clear();
  removals_.clear();
  lease_.stop();  // last, because another operator may act after this
  for (const auto* copies : {&cluster_copies_, &resource_copies_}) {
    for (const Copy& copy : *copies) copy.objects->stop();
  }
}

std::optional<Clusters> ClusterManager::clusters() const {
  Clusters all;
  for (const Copy& copy : cluster_copies_) {
    const kube::CopyView view = copy.objects->view();
    if (!view.complete || view.no_such_kind) return std::nullopt;
    for (const auto& [key, object] : view.objects) {
      if (auto cluster = parse_custom_resource(*object))
        all[{object->name_space, object->name}] = *std::move(cluster);
    }
  }
  return all;
}

void ClusterManager::run(const std::stop_token& stop) {
  pthread_setname_np(pthread_self(), "manager");
  for (std::int64_t resync_us = 0; !stop.stop_requested(); kube::wait_or_stop(kManagerTick, stop)) {
    for (const Copy& copy : resource_copies_) copy.objects->take_deleted();
    if (!lease_.held()) {
      workers_.clear();
      removals_.clear();
      note_deletions();
      deletions_.clear();
      resync_us = 0;
      continue;
    }
    const std::int64_t now_us = dependencies_.clock.steady_us();
    const bool resync = now_us >= resync_us;
    if (resync) resync_us = now_us + dependencies_.config.check_interval_ms * 1000;
    if (changed_.exchange(false) || resync) pass(resync, stop);
  }
}

void ClusterManager::pass(bool resync, const std::stop_token& stop) {
  const auto all = clusters();
  // Do this after reading the copy, so that no deletion that it reflects is missed.
  const bool some_deleted = note_deletions();
  if (!all) return;
  const bool some_ended = update_workers(*all);
  if (resync || some_deleted || some_ended || !granted_) remove_orphans(*all, stop);
  const std::string before = std::exchange(served_summary_, summary_for_namespaces(*all));
  if (resources_changed_.exchange(false) || resync || before != served_summary_)
    serve_namespaces(*all, resync, stop);
}

// Data is deleted only if this operator has seen the resource's last policy (ADR 0013).
bool ClusterManager::note_deletions() {
  bool any = false;
  for (const Copy& copy : cluster_copies_) {
    for (const auto& object : copy.objects->take_deleted()) {
      any = true;
      const auto cluster = parse_custom_resource(*object);
      const ClusterReference reference{object->name_space, object->name};
      if (!cluster) continue;
      deletions_[reference] = {cluster->paused || cluster->dry_run,
                               text_at(cluster->spec, "/deletionPolicy") == "Delete"};
    }
  }
  return any;
}

bool ClusterManager::update_workers(const Clusters& clusters) {
  const auto ended = std::erase_if(workers_, [&](const auto& worker) {
    const auto cluster = clusters.find(worker.first);
    return cluster == clusters.end() || !cluster->second.has_spec ||
           cluster->second.uid != worker.second->uid();
  });
  std::erase_if(removals_, [](const auto& removal) {
    return removal.second.done.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
  });
  for (const auto& [reference, cluster] : clusters) {
    // A recreated resource waits until the old release is uninstalled.
    if (!cluster.has_spec || removals_.contains(reference)) continue;
    if (auto& worker = workers_[reference]) {
      worker->update(cluster);
    } else {
      deletions_.erase(reference);
      worker = std::make_unique<ClusterWorker>(dependencies_, cluster);
    }
  }
  return ended > 0;
}

void ClusterManager::remove_orphans(const Clusters& clusters, const std::stop_token& stop) {
  const auto bindings = list_bindings(dependencies_.config, client_, "installer", stop);
  if (!bindings) return kLog.warn("the releases cannot be listed: {}", bindings.error().describe());
  for (const kube::Object& object : *bindings) {
    InstallerBinding binding = parse_installer_binding(object);
    const ClusterReference& reference = binding.cluster;
    if (workers_.contains(reference) || removals_.contains(reference)) continue;
    if (clusters.contains(reference)) {
      // The spec was removed, so give up ownership of the release and of the status fields.
      const std::string empty =
          status_patch(cluster_kind(), reference.name, nlohmann::json::object());
      if (!kube::Objects(client_, cluster_kind(), reference.name_space)
               .apply_status(reference.name, empty, kClusterOperator, stop))
        continue;
      if (const auto released = unbind_installer(dependencies_.config, client_, reference, stop);
          !released)
        kLog.warn("cannot remove the binding of the release of {}/{}: {}", reference.name_space,
                  reference.name, released.error().message);
      continue;
    }
    const auto seen = deletions_.find(reference);
    if (seen != deletions_.end()) binding.is_paused = seen->second.is_paused;
    std::promise<void> done;
    Removal& removal = removals_[reference];
    removal.done = done.get_future();
    removal.thread = std::jthread(
        [this, binding, with_data = seen != deletions_.end() && seen->second.deletes_data,
         done = std::move(done)](const std::stop_token& interrupted) mutable {
          pthread_setname_np(pthread_self(), "uninstall");
          if (const auto removed =
                  uninstall_cluster(dependencies_, binding, with_data, interrupted);
              !removed) {
            kLog.warn("the release of {}/{} is not uninstalled yet: {}", binding.cluster.name_space,
                      binding.cluster.name, removed.error().message);
          }
          done.set_value();
          changed_ = true;
        });
  }
}

void ClusterManager::serve_namespaces(const Clusters& clusters, bool resync,
                                      const std::stop_token& stop) {
  std::vector<CustomResource> resources;
  for (const Copy& copy : resource_copies_) {
    const kube::CopyView view = copy.objects->view();
    if (!view.complete && !view.no_such_kind) return;  // grants would be revoked by mistake
    for (const auto& [key, object] : view.objects) {
      auto resource = parse_custom_resource(*object);
      if (!resource || !lease_.held()) continue;
      if (const auto why = why_unserved(*resource, clusters, dependencies_.config.namespaces)) {
        report_unserved(client_, events_, copy.kind, *resource, *why, stop);
      } else if (cluster_of(*resource).name_space != resource->name_space) {
        resources.push_back(*std::move(resource));
      }
    }
  }
  Grants wanted = wanted_grants(clusters, resources);
  if (!lease_.held() || (!resync && granted_ == wanted)) return;
  if (const auto applied = apply_grants(dependencies_.config, client_, wanted, stop); !applied)
    kLog.warn("cannot update the RBAC permissions of some releases: {}", applied.error().message);
  granted_ = std::move(wanted);
}

}  // namespace gantry::ops
