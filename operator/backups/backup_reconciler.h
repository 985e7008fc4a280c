// SPDX-License-Identifier: Apache-2.0
// Reconciles GantryBackup resources. The chart's CronJob defines a backup and runs the schedule, so
// backups do not depend on the operator. This starts a Job for each resource that a user creates,
// creates a resource for each scheduled Job, and reports the Jobs' results.
#pragma once

#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "config/operator_config.h"
#include "kube/events.h"
#include "kube/object_copy.h"
#include "operator/resources/resource_reconciler.h"

namespace gantry::ops {

const kube::ObjectKind& backup_kind();

struct BackupSummary {
  nlohmann::json last;  // status.lastBackup; null if there is none
  // Time since the last success, or else since backups were configured. Empty if they are not.
  std::optional<std::int64_t> age_ms{};
  std::optional<Condition> condition{};  // BackupFailing
};

class BackupReconciler {
 public:
  // All arguments must outlive the reconciler. Use it only on the thread of `client`.
  BackupReconciler(const config::OperatorConfig& config, kube::ApiClient& client,
                   kube::Events& events, const std::string& name_space);

  // `last` is status.lastBackup as of the previous pass.
  BackupSummary pass(const kube::CopyView& resources, const ClusterView& cluster,
                     const nlohmann::json& last, const std::stop_token& stop);

 private:
  struct Backup {
    CustomResource resource;
    std::string job;  // also the backup's name in the destination
    bool is_scheduled = false;
    nlohmann::json status;  // as of this pass
    std::string message;
  };
  using Jobs = std::map<std::string, nlohmann::json>;

  std::vector<Backup> own_backups(const kube::CopyView& resources,
                                  const ClusterView& cluster) const;
  void list_scheduled(const Jobs& jobs, std::vector<Backup>& backups, const std::stop_token& stop);
  void follow(Backup& backup, const Jobs& jobs, const std::stop_token& stop);
  void start(Backup& backup, const nlohmann::json& cron_job, Jobs& jobs,
             const std::stop_token& stop);
  void expire(std::vector<Backup>& backups) const;
  void publish(const Backup& backup, const std::stop_token& stop);

  const config::OperatorConfig& config_;
  kube::ApiClient& client_;
  kube::Events& events_;
  kube::Objects backups_, jobs_, cron_jobs_;
};

}  // namespace gantry::ops
