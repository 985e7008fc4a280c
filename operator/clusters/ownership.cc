// SPDX-License-Identifier: Apache-2.0
#include "operator/clusters/ownership.h"

#include <fmt/core.h>

#include <nlohmann/json.hpp>
#include <utility>

#include "json/fields.h"
#include "json/parse.h"
#include "operator/clusters/release_plan.h"

namespace gantry::ops {
namespace {

using Json = nlohmann::json;

constexpr std::string_view kOperatorSuffix = "-operator";

std::unexpected<Error> not_owned(std::string message) {
  return make_error(ErrorCode::kInvalidArgument, std::move(message));
}

Result<void> check_adoptable(const CustomResource& resource, const Release& release) {
  const std::string name = release_name_of(resource);
  if (text_at(release.chart, "/metadata/name") != "gantry")
    return not_owned(fmt::format("the Helm release {} is not Gantry's: use another name", name));
  // Topics, groups and users refer to the release's GantryCluster by name, so it must be kept.
  const ManifestObject* config = release.find("ConfigMap", "operator");
  const std::string report = config == nullptr
                                 ? resource.name
                                 : config->name.substr(0, config->name.rfind(kOperatorSuffix));
  if (report != resource.name || text_at(resource.spec, "/adoptRelease").empty()) {
    return not_owned(
        fmt::format("the Helm release {0} exists. To adopt it, give GantryCluster {1} a "
                    "spec with the release's values and adoptRelease: {0}",
                    name, report));
  }
  if (release.status == "deployed" || release.status == "failed") return {};
  return not_owned(
      fmt::format("spec.adoptRelease: the release {} is {}. Wait for Helm, or roll it back", name,
                  release.status));
}

}  // namespace

Result<void> check_ownership(kube::ApiClient& installer, const CustomResource& resource,
                             const Release* latest, const std::stop_token& stop) {
  const std::string name = release_name_of(resource);
  if (latest != nullptr) {
    const std::string owner = latest->managed_by();
    if (owner == resource.name) return {};
    if (owner.empty()) return check_adoptable(resource, *latest);
    return not_owned(fmt::format(
        "the Helm release {} belongs to GantryCluster {}: delete this resource", name, owner));
  }
  const auto config =
      kube::Objects(installer, {.kind = "ConfigMap", .plural = "configmaps"}, resource.name_space)
          .get(resource.name + std::string(kOperatorSuffix), stop);
  if (!config && config.error().is_status(kube::kHttpNotFound)) return {};
  if (!config) return make_error(ErrorCode::kUnavailable, config.error().describe());
  const Json json = parse_json(config->json);
  const std::string instance = text_at(json, "/metadata/labels/app.kubernetes.io~1instance");
  if (instance == name || text_at(json, "/metadata/labels/app.kubernetes.io~1name") != "gantry")
    return {};
  return not_owned(fmt::format(
      "this resource reports on the release {0}: set spec.adoptRelease to {0}, or remove the spec",
      instance));
}

Result<void> remove_report_owner(kube::ApiClient& client, const CustomResource& resource,
                                 const std::stop_token& stop) {
  kube::Objects clusters(client, cluster_kind(), resource.name_space);
  const auto object = clusters.get(resource.name, stop);
  if (!object) return make_error(ErrorCode::kUnavailable, object.error().describe());
  const Json json = parse_json(object->json);
  const Json& owners = array_at(json, "/metadata/ownerReferences");
  Json others = Json::array();
  for (const Json& owner : owners) {
    if (text_at(owner, "/kind") != "ConfigMap" ||
        text_at(owner, "/name") != resource.name + std::string(kOperatorSuffix))
      others.push_back(owner);
  }
  if (others.size() == owners.size()) return {};
  const Json patch{
      {"metadata", {{"resourceVersion", object->version}, {"ownerReferences", others}}}};
  const auto patched = clusters.merge(resource.name, patch.dump(), stop);
  if (!patched) return make_error(ErrorCode::kUnavailable, patched.error().describe());
  return {};
}

Json service_accounts_of(const Release& release) {
  const auto account = [&](const char* kind, const char* component) {
    const ManifestObject* workload = release.find(kind, component);
    return workload == nullptr ? std::string()
                               : workload->text({"spec", "template", "spec", "serviceAccountName"});
  };
  Json accounts = Json::object();
  const auto grant = [&](const char* role, const std::string& name) {
    if (!name.empty()) accounts[role].push_back(name);
  };
  const std::string of_operator = account("Deployment", "operator"),
                    of_brokers = account("StatefulSet", "broker");
  grant("tenant", of_operator);
  grant("node-reader", of_operator);
  if (!text_at(release.values, "/external/nodeAddress").empty()) grant("node-reader", of_brokers);
  if (flag_at(release.values, "/sidecar/freeLostVolumes") == true)
    grant("lost-volumes", of_brokers);
  return accounts;
}

}  // namespace gantry::ops
