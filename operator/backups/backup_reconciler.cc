// SPDX-License-Identifier: Apache-2.0
#include "operator/backups/backup_reconciler.h"

#include <algorithm>
#include <array>
#include <ranges>
#include <utility>

#include "base/clock.h"
#include "errors/cause.h"
#include "json/fields.h"
#include "json/parse.h"
#include "kube/jobs.h"
#include "logging/log.h"

namespace gantry::ops {
namespace {

using Json = nlohmann::json;

constexpr Logger kLog("operator");
constexpr const char* kScheduledLabel = "gantry.dev/scheduled";
constexpr const char *kPending = "Pending", *kRunning = "Running", *kCompleted = "Completed",
                     *kFailed = "Failed", *kExpired = "Expired";
constexpr std::size_t kUidCharacters = 8;

std::string phase_of(const Json& status) { return text_at(status, "/phase"); }

bool has_ended(const Json& status) {
  const std::string phase = phase_of(status);
  return phase == kCompleted || phase == kFailed || phase == kExpired;
}

Condition backup_failing(const std::string& problem) {
  if (problem.empty())
    return {"BackupFailing", Truth::kNo, "NoFailure",
            "no backup has failed since the last success"};
  return {"BackupFailing", Truth::kYes, "BackupFailed", numbered(Cause::kUnavailable, problem)};
}

// Such a Job would block later backups, even after the chart values have been corrected.
bool is_stuck_and_outdated(const Json& job, const Json& cron_job) {
  constexpr std::int64_t kStartMs = 60'000;
  return kube::job_state(job) == kube::JobState::kRunning && number_at(job, "/status/ready") == 0 &&
         number_at(job, "/status/active") > 0 &&
         text_at(job, "/metadata/creationTimestamp") <
             kube::kube_time(system_clock().wall_ms() - kStartMs) &&
         value_at(job, "/spec/template/spec") !=
             value_at(cron_job, "/spec/jobTemplate/spec/template/spec");
}

bool makes_backups(const SiteView& site) {
  return site.role == SiteRole::kNone || site.role == SiteRole::kPrimary;
}

// A Job succeeds without making a backup unless its site is the primary.
bool may_have_skipped(const Json& job, const SiteView& site) {
  constexpr std::int64_t kTakeoverMs = 60'000;
  return !makes_backups(site) ||
         (site.changed_ms() > 0 && text_at(job, "/metadata/creationTimestamp") <
                                       kube::kube_time(site.changed_ms() + kTakeoverMs));
}

// Counts only the time during which this site has been the primary.
std::int64_t backup_age_ms(std::int64_t since_ms, const SiteView& site) {
  if (site.has_other_primary() || site.role == SiteRole::kDrill) return 0;
  return system_clock().wall_ms() - std::max(since_ms, site.changed_ms());
}

}  // namespace

const kube::ObjectKind& backup_kind() {
  static const kube::ObjectKind kind = gantry_kind("GantryBackup", "gantrybackups");
  return kind;
}

BackupReconciler::BackupReconciler(const config::OperatorConfig& config, kube::ApiClient& client,
                                   kube::Events& events, const std::string& name_space)
    : config_(config),
      client_(client),
      events_(events),
      backups_(client, backup_kind(), name_space),
      jobs_(client, {"batch/v1", "Job", "jobs"}, name_space),
      cron_jobs_(client, {"batch/v1", "CronJob", "cronjobs"}, name_space) {}

BackupSummary BackupReconciler::pass(const kube::CopyView& resources, const ClusterView& cluster,
                                     const Json& last, const std::stop_token& stop) {
  BackupSummary summary;
  summary.last = last;
  std::vector<Backup> backups = own_backups(resources, cluster);
  if (config_.backup_cron_job.empty()) {
    for (Backup& backup : backups) {
      if (has_ended(backup.status)) continue;
      backup.message = "the cluster has no destination: set backup.s3.url or backup.volume.claim";
      publish(backup, stop);
    }
    return summary;
  }
  const auto cron_job = cron_jobs_.get(config_.backup_cron_job, stop);
  const auto listed = jobs_.select(
      "app.kubernetes.io/component=backup,app.kubernetes.io/instance=" + config_.release_name,
      stop);
  if (!cron_job || !listed) {
    summary.condition =
        backup_failing(cron_job ? listed.error().describe() : cron_job.error().describe());
    return summary;
  }
  const Json schedule = parse_json(cron_job->json);
  Jobs jobs;
  for (const kube::Object& job : listed->objects) jobs[job.name] = parse_json(job.json);
  std::erase_if(jobs, [&](const auto& job) {
    return may_have_skipped(job.second, cluster.site) &&
           std::ranges::count(backups, job.first, &Backup::job) == 0;
  });
  const bool acts = !cluster.paused && !cluster.dry_run && resources.complete;
  if (acts) list_scheduled(jobs, backups, stop);
  for (const auto& [name, job] : jobs) {
    if (!acts || !is_stuck_and_outdated(job, schedule)) continue;
    if (const auto ended = jobs_.merge(name, R"({"spec": {"activeDeadlineSeconds": 1}})", stop);
        !ended)
      kLog.warn("Job {} does not start and cannot be terminated: {}", name,
                ended.error().describe());
  }
  for (Backup& backup : backups) {
    const bool may_start = acts && !backup.resource.paused && !backup.resource.dry_run;
    if (phase_of(backup.status) == kPending && !backup.is_scheduled && !jobs.contains(backup.job)) {
      backup.message =
          may_start ? "only the primary site makes backups" : "reconciliation is paused";
      if (may_start && makes_backups(cluster.site)) start(backup, schedule, jobs, stop);
    } else if (!has_ended(backup.status)) {
      follow(backup, jobs, stop);
    }
  }
  expire(backups);

  // Read it from the Jobs, which exist even if the CRD is not installed.
  for (const auto& [name, job] : jobs) {
    const std::string time = text_at(job, "/status/completionTime");
    if (time > text_at(summary.last, "/time")) summary.last = {{"name", name}, {"time", time}};
  }
  const std::string last_time = text_at(summary.last, "/time");
  std::string problem;
  for (const Backup& backup : backups) {
    const bool failed = phase_of(backup.status) == kFailed;
    const bool is_superseded = text_at(backup.status, "/startTime") < last_time;
    if (failed && !is_superseded) problem = backup.resource.name + ": " + backup.message;
    const bool is_obsolete = phase_of(backup.status) == kExpired || (failed && is_superseded);
    if (acts && backup.is_scheduled && is_obsolete && !jobs.contains(backup.job)) {
      if (const auto removed = backups_.remove(backup.resource.name, stop); !removed)
        kLog.warn("cannot delete an expired GantryBackup: {}", removed.error().describe());
    } else {
      publish(backup, stop);
    }
  }
  summary.condition = backup_failing(problem);
  const auto since_ms = kube::parse_kube_time(
      last_time.empty() ? text_at(schedule, "/metadata/creationTimestamp") : last_time);
  if (since_ms) summary.age_ms = backup_age_ms(*since_ms, cluster.site);
  return summary;
}

std::vector<BackupReconciler::Backup> BackupReconciler::own_backups(
    const kube::CopyView& resources, const ClusterView& cluster) const {
  std::vector<Backup> backups;
  for (const auto& [name, object] : resources.objects) {
    const auto resource = parse_custom_resource(*object);
    if (!resource || !cluster.serves(*resource)) continue;
    Backup& backup = backups.emplace_back();
    backup.resource = *resource;
    backup.is_scheduled =
        texts_at(parse_json(object->json), "/metadata/labels").contains(kScheduledLabel);
    backup.job = backup.is_scheduled
                     ? name
                     : config_.backup_cron_job + "-" + resource->uid.substr(0, kUidCharacters);
    backup.status = resource->status;
    backup.status.erase("conditions");
    backup.status.erase("observedGeneration");
    if (phase_of(backup.status).empty()) backup.status["phase"] = kPending;
    backup.message = text_at(resource->status, "/conditions/0/message");
    if (cluster.clusters.size() > 1 && cluster_of(*resource).name.empty() &&
        !has_ended(backup.status)) {
      backup.status["phase"] = kFailed;
      backup.message = "this namespace has several clusters: create a resource with spec.cluster";
    }
  }
  std::ranges::sort(backups, {}, [](const Backup& backup) { return backup.resource.created; });
  return backups;
}

void BackupReconciler::list_scheduled(const Jobs& jobs, std::vector<Backup>& backups,
                                      const std::stop_token& stop) {
  for (const auto& [name, job] : jobs) {
    if (text_at(job, "/metadata/ownerReferences/0/kind") == backup_kind().kind ||
        std::ranges::count(backups, name, &Backup::job) > 0) {
      continue;
    }
    const Json wanted{{"apiVersion", kApiVersion},
                      {"kind", backup_kind().kind},
                      {"metadata", {{"name", name}, {"labels", {{kScheduledLabel, "true"}}}}},
                      {"spec", {{"cluster", config_.cluster_resource}}}};
    const auto created = backups_.create(wanted.dump(), stop);
    if (!created) {
      // 409 means that the ObjectCopy is stale. 404 means that the CRD is missing; it logs that.
      const kube::ApiError& error = created.error();
      if (!error.is_status(kube::kHttpConflict) && !error.is_status(kube::kHttpNotFound))
        kLog.warn("cannot create a GantryBackup for Job {}: {}", name, error.describe());
      continue;
    }
    if (const auto resource = parse_custom_resource(*created))
      backups.push_back({*resource, name, true, Json{{"phase", kPending}}, {}});
  }
}

void BackupReconciler::follow(Backup& backup, const Jobs& jobs, const std::stop_token& stop) {
  const auto job = jobs.find(backup.job);
  if (job == jobs.end()) {
    backup.status["phase"] = kFailed;
    backup.message = "Job " + backup.job + " was deleted before its result was seen";
    return;
  }
  backup.status["backup"] = backup.job;
  backup.status["startTime"] = text_at(job->second, "/metadata/creationTimestamp");
  const kube::JobState state = kube::job_state(job->second);
  if (state == kube::JobState::kComplete) {
    backup.status["phase"] = kCompleted;
    backup.status["completionTime"] = text_at(job->second, "/status/completionTime");
    backup.message = "to start a new cluster from it, set restore.backup to " + backup.job;
    return;
  }
  const std::string problem = kube::job_problem(client_, job->second, stop);
  const bool failed = state == kube::JobState::kFailed;
  backup.status["phase"] = failed ? kFailed : kRunning;
  backup.message = "Job " + backup.job + (failed ? " has failed" : " is running") +
                   (problem.empty() ? "" : ": " + problem);
}

void BackupReconciler::start(Backup& backup, const Json& cron_job, Jobs& jobs,
                             const std::stop_token& stop) {
  for (const auto& [name, job] : jobs) {
    if (kube::job_state(job) != kube::JobState::kRunning) continue;
    backup.message = "waiting for Job " + name;
    return;
  }
  Json job = value_at(cron_job, "/spec/jobTemplate");
  job["apiVersion"] = "batch/v1";
  job["kind"] = "Job";
  job["metadata"]["name"] = backup.job;
  job["metadata"]["ownerReferences"] = Json::array({{{"apiVersion", kApiVersion},
                                                     {"kind", backup_kind().kind},
                                                     {"name", backup.resource.name},
                                                     {"uid", backup.resource.uid}}});
  const auto created = jobs_.create(job.dump(), stop);
  if (!created) {
    backup.message = created.error().describe();
    return;
  }
  jobs[backup.job] = parse_json(created->json);
  follow(backup, jobs, stop);
}

// Only updates the status. The Jobs delete the data.
void BackupReconciler::expire(std::vector<Backup>& backups) const {
  std::vector<Backup*> completed;
  for (Backup& backup : backups) {
    if (phase_of(backup.status) == kCompleted) completed.push_back(&backup);
  }
  std::ranges::sort(completed, std::greater(), [](const Backup* backup) {
    return text_at(backup->status, "/completionTime");
  });
  for (Backup* backup : completed | std::views::drop(config_.backups_kept)) {
    backup->status["phase"] = kExpired;
    backup->message = "newer backups have replaced it (backup.keep)";
  }
}

void BackupReconciler::publish(const Backup& backup, const std::stop_token& stop) {
  const std::string phase = phase_of(backup.status);
  const Truth ready = phase == kCompleted        ? Truth::kYes
                      : has_ended(backup.status) ? Truth::kNo
                                                 : Truth::kUnknown;
  const std::array conditions{Condition{"Ready", ready, phase, backup.message}};
  const auto status =
      new_status(backup.resource, conditions, backup.status, system_clock().wall_ms());
  if (!status) return;
  const std::string& name = backup.resource.name;
  const auto written =
      backups_.apply_status(name, status_patch(backup_kind(), name, *status), kFieldManager, stop);
  if (!written) {
    kLog.warn("the status of GantryBackup {} cannot be updated: {}", name,
              written.error().describe());
  } else if (phase != phase_of(backup.resource.status)) {
    const auto type = phase == kFailed ? kube::EventType::kWarning : kube::EventType::kNormal;
    post_event(events_, backup_kind(), backup.resource, {type, phase, backup.message}, stop);
  }
}

}  // namespace gantry::ops
