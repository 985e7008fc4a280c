// SPDX-License-Identifier: Apache-2.0
#include "sidecar/hooks/release_replicas.h"

#include <nlohmann/json.hpp>

#include "json/fields.h"
#include "json/parse.h"
#include "kube/objects.h"
#include "kube/pods.h"

namespace gantry::sidecar {
namespace {

// The workload's controller updates its status meanwhile.
constexpr int kReleaseAttempts = 10;

kube::ApiResult<kube::Object> forget_scalers(kube::Objects& workloads, const std::string& name) {
  const auto workload = GANTRY_TRY(workloads.get(name));
  const nlohmann::json object = parse_json(workload.json);
  nlohmann::json kept = nlohmann::json::array();
  for (const auto& entry : array_at(object, "/metadata/managedFields")) {
    if (text_at(entry, "/subresource") != "scale") kept.push_back(entry);
  }
  const nlohmann::json patch{
      {"metadata", {{"resourceVersion", workload.version}, {"managedFields", kept}}}};
  return workloads.merge(name, patch.dump());
}

}  // namespace

Result<std::string> release_replicas(const kube::ServiceAccount& account,
                                     const std::vector<std::string>& workloads) {
  kube::ApiClient client(account, {});
  std::string report = "Helm may set the replicas of";
  for (const std::string& workload : workloads) {
    const std::size_t slash = workload.find('/');
    const std::string plural = workload.substr(0, slash), name = workload.substr(slash + 1);
    if ((plural != "statefulsets" && plural != "deployments") || !kube::is_object_name(name)) {
      return make_error(ErrorCode::kInvalidArgument,
                        "'" + workload + "': expected statefulsets/NAME or deployments/NAME");
    }
    kube::Objects objects(client, {.api_version = "apps/v1", .plural = plural}, account.name_space);
    auto done = forget_scalers(objects, name);
    for (int i = 1; i < kReleaseAttempts && !done && done.error().is_conflict(); ++i)
      done = forget_scalers(objects, name);
    if (!done && !done.error().is_status(kube::kHttpNotFound))
      return make_error(ErrorCode::kUnavailable, done.error().describe());
    report += " " + workload;
  }
  return report;
}

}  // namespace gantry::sidecar
