// SPDX-License-Identifier: Apache-2.0
// Observes the cluster for the status of its GantryCluster and for the metrics behind alerts. It
// also takes the steps that follow from those observations: deleting drained broker sets, spreading
// leaders, starting backups and applying the administrator's password. Belongs to the thread of the
// reconciler.
#pragma once

#include <nlohmann/json.hpp>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "operator/backups/backup_reconciler.h"
#include "operator/broker_sets/administrator.h"
#include "operator/broker_sets/leader_spread.h"
#include "operator/broker_sets/leaving_sets.h"
#include "operator/operator_metrics.h"
#include "operator/placement/pod_map.h"

namespace gantry::ops {

class ClusterStatus {
 public:
  struct Observation {
    std::vector<Condition> conditions{};
    nlohmann::json fields = nlohmann::json::object();
    ClusterGauges gauges{};
  };

  // All arguments must outlive this.
  ClusterStatus(const config::OperatorConfig& config, const std::string& name_space,
                kube::ApiClient& client, kube::Events& events, client::Connections& connections,
                client::NameServer& names);

  // `own` is the GantryCluster, with its previous status.
  Observation observe(const CustomResource& own, const ClusterView& cluster,
                      const kube::CopyView& backups, const std::stop_token& stop);
  LeavingSets& leaving() { return leaving_; }

 private:
  void spread_leaders(const CustomResource& own, const std::vector<SetReport>& sets,
                      const PodMap& map, const std::stop_token& stop);
  // Returns the problem, if there is one.
  std::string follow_password(const CustomResource& own, const ClusterView& cluster,
                              const std::stop_token& stop);
  std::optional<Condition> skipped_security_step(const PodMap& map) const;
  void warn_of_new_problems(const CustomResource& own, const std::vector<Condition>& conditions,
                            const std::stop_token& stop);

  const config::OperatorConfig& config_;
  kube::ApiClient& client_;
  kube::Events& events_;
  client::Connections& connections_;
  client::NameServer& names_;
  const AdministratorSecret administrator_;  // its name is empty without access control
  LeavingSets leaving_;
  PodMapReader pods_;
  LeaderSpread spread_;
  BackupReconciler backups_;
};

}  // namespace gantry::ops
