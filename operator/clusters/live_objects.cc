// SPDX-License-Identifier: Apache-2.0
#include "operator/clusters/live_objects.h"

#include <fmt/core.h>

#include <functional>
#include <utility>

#include "json/fields.h"
#include "json/parse.h"
#include "kube/jobs.h"
#include "kube/pod_problems.h"
#include "operator/clusters/installer.h"

namespace gantry::ops {
namespace {

using Json = nlohmann::json;

constexpr int kHttpBadRequest = 400, kHttpForbidden = 403, kHttpInvalid = 422;

std::unexpected<Error> unavailable(const kube::ApiError& error) {
  return make_error(ErrorCode::kUnavailable, error.describe());
}

Json declared_part(Json object) {
  if (!value_at(object, "/metadata").is_object()) return {};
  object.erase("status");
  for (const char* field : {"managedFields", "resourceVersion", "generation"})
    object["metadata"].erase(field);
  return object;
}

// A dry-run create competes with the existing object for node ports and quota. Ignore those errors.
bool is_rejection(const kube::ApiError& error) {
  const std::string& message = error.status.message;
  if (message.contains("already allocated") || message.contains("exceeded quota")) return false;
  return error.is_status(kHttpBadRequest) || error.is_status(kHttpForbidden) ||
         error.is_status(kHttpInvalid);
}

// Returns an empty string if all of the workload's pods are up to date and available.
std::string rollout_obstacle(const Json& workload) {
  const auto count = [&](const char* pointer) { return number_at(workload, pointer).value_or(0); };
  const std::int64_t wanted = count("/spec/replicas");
  if (count("/status/observedGeneration") < count("/metadata/generation"))
    return "its controller has not seen the change yet";
  const std::int64_t updated = count("/status/updatedReplicas"),
                     available = count("/status/availableReplicas");
  const std::int64_t pods = count("/status/replicas");
  if (updated == wanted && available == wanted && pods == wanted) return {};
  return fmt::format("{} pods for {} replicas, {} current, {} available", pods, wanted, updated,
                     available);
}

}  // namespace

LiveObjects::LiveObjects(kube::ApiClient& client, std::string name_space)
    : client_(client), name_space_(std::move(name_space)) {}

// Uses a dry-run create, which is validated before the name conflict is detected. A dry-run apply
// would keep the fields that the new revision removes, and could fail because of them.
Result<void> LiveObjects::validate(const Release& release, const Release* installed,
                                   const std::stop_token& stop) {
  for (const ManifestObject& object : release.objects) {
    if (object.kind.kind == "RoleBinding") continue;  // it would be checked against the old Role
    const ManifestObject* const old =
        installed == nullptr ? nullptr : installed->counterpart(object);
    if (old != nullptr && old->yaml == object.yaml) continue;
    const auto created =
        client_.call({.method = "POST",
                      .path = object.kind.path(name_space_) + "?dryRun=All&fieldValidation=Strict",
                      .body = object.yaml,
                      .content_type = "application/yaml"},
                     stop);
    if (created) continue;
    const kube::ApiError& error = created.error();
    if (is_rejection(error))
      return make_error(ErrorCode::kInvalidArgument,
                        "Kubernetes rejects " + object.title() + ": " + error.status.message);
    if (error.failure != kube::Failure::kStatus || error.http_status > kHttpInvalid)
      return unavailable(error);
  }
  return {};
}

kube::ApiResult<std::string> LiveObjects::apply(const ManifestObject& object, bool dry_run,
                                                const std::stop_token& stop) {
  return client_.call(
      {.method = "PATCH",
       .path = fmt::format("{}/{}?fieldManager={}&force=true{}", object.kind.path(name_space_),
                           object.name, kClusterOperator, dry_run ? "&dryRun=All" : ""),
       .body = object.yaml,
       .content_type = "application/apply-patch+yaml"},
      stop);
}

Result<bool> LiveObjects::differs(const ManifestObject& object, const kube::Object& live,
                                  const std::stop_token& stop) {
  const Json declared = declared_part(parse_json(live.json));
  const std::size_t hash = std::hash<std::string>()(object.yaml + declared.dump());
  if (matched_[object.title()] == hash) return false;
  const auto applied = apply(object, true, stop);
  // The manifest was valid once, so a manual change must conflict with it.
  if (!applied && applied.error().is_status(kHttpInvalid)) return true;
  if (!applied) return unavailable(applied.error());
  const Json then = parse_json(*applied);
  if (declared_part(then) == declared) {
    matched_[object.title()] = hash;
    return false;
  }
  // If the object changed between the two requests, leave the decision to the next check.
  return text_at(then, "/metadata/resourceVersion") == live.version;
}

Result<std::vector<Drift>> LiveObjects::find_drift(const Release& release,
                                                   const std::stop_token& stop) {
  std::vector<Drift> drift;
  for (const ManifestObject& object : release.objects) {
    const auto live = kube::Objects(client_, object.kind, name_space_).get(object.name, stop);
    if (!live && !live.error().is_status(kube::kHttpNotFound)) return unavailable(live.error());
    // A restore's Jobs and claims are immutable.
    if (live && (object.kind.kind == "Job" || object.kind.kind == "PersistentVolumeClaim"))
      continue;
    const auto changed = GANTRY_TRY(live ? differs(object, *live, stop) : true);
    if (changed) drift.push_back({&object, !live});
  }
  return drift;
}

Result<void> LiveObjects::repair_custom_resource(const ManifestObject& object,
                                                 const std::stop_token& stop) {
  const std::string& version = object.kind.api_version;
  if (!version.contains('.') || version.contains(".k8s.io/")) return {};
  const auto applied = apply(object, false, stop);
  if (!applied) return unavailable(applied.error());
  return {};
}

Result<Rollout> LiveObjects::rollout(const Release& release, const std::stop_token& stop) {
  using enum Rollout::State;
  Rollout pods{.ready_members = release.replicas()}, restore{kRestored};
  for (const ManifestObject& object : release.objects) {
    const std::string& kind = object.kind.kind;
    if (kind != "StatefulSet" && kind != "Deployment" && kind != "Job") continue;
    const auto live = kube::Objects(client_, object.kind, name_space_).get(object.name, stop);
    if (!live && !live.error().is_status(kube::kHttpNotFound)) return unavailable(live.error());
    if (!live) return Rollout{kIncomplete, object.title() + " is missing"};
    const Json json = parse_json(live->json);
    if (kind != "Job") {
      const std::string obstacle = rollout_obstacle(json);
      if (obstacle.empty()) continue;
      pods.state = kWaiting;
      pods.detail += (pods.detail.empty() ? "" : "; ") + object.title() + ": " + obstacle;
      pods.unready.push_back({object.name, obstacle, kube::workload_problem(client_, json, stop)});
      if (pods.problem.empty()) pods.problem = pods.unready.back().problem;
      if (object.component != "broker") continue;
      pods.are_brokers_current &=
          number_at(json, "/status/observedGeneration") ==
              number_at(json, "/metadata/generation") &&
          number_at(json, "/status/updatedReplicas") == release.replicas() &&
          number_at(json, "/status/replicas") == release.replicas();
      pods.ready_members =
          std::min(pods.ready_members, number_at(json, "/status/readyReplicas").value_or(0));
    } else if (const kube::JobState state = kube::job_state(json);
               state != kube::JobState::kComplete) {
      std::string problem = kube::job_problem(client_, json, stop);
      if (problem.empty()) problem = kube::workload_problem(client_, json, stop);
      restore = {state == kube::JobState::kFailed ? kRestoreFailed : kRestoring,
                 object.title() + (problem.empty() ? "" : ": " + problem), problem};
      if (restore.state == kRestoreFailed) return restore;
    }
  }
  return release.find("Job", "restore") != nullptr ? restore : pods;
}

}  // namespace gantry::ops
