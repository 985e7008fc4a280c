// SPDX-License-Identifier: Apache-2.0
// A thread that makes the brokers match the custom resources. It runs a pass when a resource
// changes, soon after an incomplete pass, and periodically. It acts only while it holds the lease,
// so only one of several operators is active.
//
// Brokers keep serving without it, and it is stateless: after an interruption, the next pass finds
// the remaining work.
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
  void stop();  // idempotent; releases the lease

  // Thread-safe.
  bool leads() const { return lease_.held(); }
  LagCache& lags() { return lags_; }           // the source of the groups' status figures
  kube::CopyView groups() const;               // all GantryConsumerGroups
  std::chrono::milliseconds busy_for() const;  // duration of the current pass; zero if idle

 private:
  // A resource kind, with its cached resources and its reconciler.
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
  // If `compare` is false, only reports the cluster's status. Returns false if a retry is due soon.
  bool pass(bool compare, const std::stop_token& stop);
  bool reconcile(Managed& managed, const ClusterView& cluster, const std::stop_token& stop);
  // Also handles the topics that have no resource.
  bool reconcile_topics(Managed& topics, const ClusterView& cluster,
                        const std::vector<BrokerSet>& admitted, const std::stop_token& stop);
  ClusterView look_at_cluster(const kube::CopyView& clusters);
  void leave_to_primary(const SiteView& site);
  ClusterView with_leaving_sets(ClusterView cluster);
  // Finds or creates the GantryCluster, and resumes the previous operator's unfinished work.
  void begin_to_lead(const std::stop_token& stop);
  kube::ApiResult<kube::Object> create_report(const std::stop_token& stop);
  // Collects the deleted resources. Discards them if `cluster` is null.
  void take_deleted(const ClusterView* cluster);
  // Updates the GantryCluster's status if that is due or the pending deletions have changed.
  void report(const ClusterView& cluster, const std::stop_token& stop);
  nlohmann::json doomed_json() const;

  const config::OperatorConfig config_;
  const Place place_;
  OperatorMetrics metrics_;
  LagCache lags_;
  kube::ApiClient client_;  // used by the reconciler thread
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
  std::optional<CustomResource> own_;  // the GantryCluster as last written; empty unless leading
  nlohmann::json told_doomed_;
  SiteRole role_ = SiteRole::kNone;  // as of the last pass
  std::int64_t report_due_us_ = 0;
  std::atomic<std::int64_t> busy_since_us_ = 0;

  std::mutex mutex_;
  std::condition_variable_any woken_;
  bool wake_ = false;
  std::string clusters_seen_;  // used by the thread of all_clusters_
  std::jthread thread_;
};

}  // namespace gantry::ops
