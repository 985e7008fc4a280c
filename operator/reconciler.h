// SPDX-License-Identifier: Apache-2.0
// A thread that compares what the resources ask for with what brokers have, and brings the brokers
// there: when a resource changes, when something could not be done a moment ago, and after a while
// in any case. Acts only while it holds the lease, so that there is one of several operators.
//
// Brokers serve without it, and it needs no memory: whatever it was doing when it ended, the next
// pass finds out what is missing.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "client/connections.h"
#include "client/name_server.h"
#include "config/operator_config.h"
#include "kube/api_client.h"
#include "kube/events.h"
#include "kube/leader_elector.h"
#include "kube/object_copy.h"
#include "operator/autoscaling/lag_cache.h"
#include "operator/cluster_status.h"
#include "operator/operator_metrics.h"
#include "operator/resources/new_sets.h"
#include "operator/resources/resource_copies.h"
#include "operator/resources/resource_reconciler.h"
#include "operator/resources/topic_placement.h"
#include "operator/sites/switchover_reconciler.h"

namespace gantry::ops {

struct Place {
  std::string name_space{};
  std::string pod{};
};

class Reconciler {
 public:
  Reconciler(const config::OperatorConfig& config, const kube::ServiceAccount& account, Place place,
             const net::ClientSecurity& security, metrics::Registry& registry);
  ~Reconciler() { stop(); }
  Reconciler(const Reconciler&) = delete;
  Reconciler& operator=(const Reconciler&) = delete;

  void start();
  void stop();  // idempotent; gives the lease back

  // Any thread.
  bool leads() const { return lease_.held(); }
  LagCache& lags() { return lags_; }           // the groups' statuses show what it holds
  kube::CopyView groups() const;               // all GantryConsumerGroups
  std::chrono::milliseconds busy_for() const;  // with one pass; zero: it waits

 private:
  // A kind of resource with what keeps its things at the brokers.
  struct Managed {
    std::unique_ptr<ManagedKind> kind;
    std::unique_ptr<ResourceCopies> resources;
    std::unique_ptr<ResourceReconciler> reconciler;
    PendingDeletions deletions{};
  };
  void manage(std::unique_ptr<ManagedKind> kind, const kube::ServiceAccount& account);
  void run(const std::stop_token& stop);
  void wake();
  void wake_if_clusters_differ();
  // `compare`: not only how the cluster is. False: another one soon may do what this one could not.
  bool pass(bool compare, const std::stop_token& stop);
  bool reconcile(Managed& managed, const ClusterView& cluster, const std::stop_token& stop);
  // Also the topics that have no resource.
  bool reconcile_topics(Managed& topics, const ClusterView& cluster,
                        const std::vector<BrokerSet>& admitted, const std::stop_token& stop);
  ClusterView look_at_cluster(const kube::CopyView& clusters);
  void leave_to_primary(const SiteView& site);
  ClusterView with_leaving_sets(ClusterView cluster);
  // Finds or makes the GantryCluster, and takes over what the operator before this one has left
  // undone.
  void begin_to_lead(const std::stop_token& stop);
  kube::ApiResult<kube::Object> create_report(const std::stop_token& stop);
  // `cluster`: null to discard them.
  void take_deleted(const ClusterView* cluster);
  // Into the status of the GantryCluster, when it is time or the list of what is to be deleted has
  // changed.
  void report(const ClusterView& cluster, const std::stop_token& stop);
  nlohmann::json doomed_json() const;

  const config::OperatorConfig config_;
  const Place place_;
  OperatorMetrics metrics_;
  LagCache lags_;
  kube::ApiClient client_;  // of the thread
  kube::Events events_;
  kube::Objects clusters_;
  client::Connections connections_;
  client::NameServer names_;
  ClusterStatus status_;
  NewSets new_sets_;
  TopicPlacement placement_;
  SwitchoverReconciler switchover_reconciler_;
  std::vector<Managed> managed_;
  std::unique_ptr<kube::ObjectCopy> all_clusters_, backups_, switchovers_;
  kube::LeaderElector lease_;
  std::optional<CustomResource> own_;  // the GantryCluster, as last written; none: not leading
  nlohmann::json told_doomed_;
  SiteRole role_ = SiteRole::kNone;  // as of the last pass
  std::int64_t report_due_us_ = 0;
  std::atomic<std::int64_t> busy_since_us_ = 0;

  std::mutex mutex_;
  std::condition_variable_any woken_;
  bool wake_ = false;
  std::string clusters_seen_;  // by the thread of that copy
  std::jthread thread_;
};

}  // namespace gantry::ops
