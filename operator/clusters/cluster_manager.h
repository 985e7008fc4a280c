// SPDX-License-Identifier: Apache-2.0
// Watches all GantryClusters in the operator's namespaces while it holds the Lease. It runs a
// worker for each one with a spec, uninstalls the releases of deleted ones, and maintains
// everything that spans namespaces.
#pragma once

#include <atomic>
#include <future>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <thread>
#include <vector>

#include "kube/leader_elector.h"
#include "kube/object_copy.h"
#include "operator/clusters/cluster_worker.h"
#include "operator/clusters/grants.h"

namespace gantry::ops {

class ClusterManager {
 public:
  // `name_space` is the namespace of the Lease.
  ClusterManager(const ClusterDependencies& dependencies, const std::string& name_space);
  ~ClusterManager() { stop(); }
  ClusterManager(const ClusterManager&) = delete;
  ClusterManager& operator=(const ClusterManager&) = delete;

  void start();
  void stop();  // idempotent; releases the Lease

  // Thread-safe.
  bool leads() const { return lease_.held(); }
  // Returns nullopt until every namespace has been listed.
  std::optional<Clusters> clusters() const;

 private:
  struct Copy {
    kube::ObjectKind kind;
    std::unique_ptr<kube::ObjectCopy> objects;
  };
  struct Deletion {
    bool is_paused = false, deletes_data = false;
  };
  struct Removal {
    std::future<void> done;
    std::jthread thread;
  };

  void run(const std::stop_token& stop);
  void pass(bool resync, const std::stop_token& stop);
  bool note_deletions();
  bool update_workers(const Clusters& clusters);
  void remove_orphans(const Clusters& clusters, const std::stop_token& stop);
  void serve_namespaces(const Clusters& clusters, bool resync, const std::stop_token& stop);

  const ClusterDependencies& dependencies_;
  kube::ApiClient client_;
  kube::Events events_;
  std::atomic<bool> changed_ = true, resources_changed_ = true;
  std::vector<Copy> cluster_copies_, resource_copies_;
  kube::LeaderElector lease_;
  std::map<ClusterReference, std::unique_ptr<ClusterWorker>> workers_;
  std::map<ClusterReference, Removal> removals_;
  std::map<ClusterReference, Deletion> deletions_;  // those seen by this operator
  std::optional<Grants> granted_;
  std::string served_summary_;  // the clusters' summary at the last serve_namespaces()
  std::jthread thread_;
};

}  // namespace gantry::ops
