// SPDX-License-Identifier: Apache-2.0
#include "kube/volumes.h"

#include <nlohmann/json.hpp>

#include "json/fields.h"
#include "json/parse.h"
#include "kube/pods.h"

namespace gantry::kube {
namespace {

using Json = nlohmann::json;

constexpr const char* kVolumesPath = "/api/v1/persistentvolumes/";

// Gets the object at `path`, and fails unless it is of this kind.
ApiResult<Json> get_of_kind(ApiClient& client, const std::string& path, const std::string& kind,
                            const std::stop_token& stop) {
  const auto body = GANTRY_TRY(client.call({.path = path}, stop));
  Json json = parse_json(body);
  if (text_at(json, "/kind") == kind) return json;
  return std::unexpected(ApiError{.failure = Failure::kMalformed,
                                  .method = "GET",
                                  .path = path,
                                  .status = {.message = "the response is not a " + kind}});
}

// A node may match any term, and must meet all requirements of that one.
std::optional<VolumeNode> only_node(const Json& volume) {
  const Json& terms = array_at(volume, "/spec/nodeAffinity/required/nodeSelectorTerms");
  if (terms.size() != 1) return std::nullopt;
  for (const bool by_label : {true, false}) {
    for (const Json& wanted : array_at(terms[0], by_label ? "/matchExpressions" : "/matchFields")) {
      const std::string name = text_at(wanted, "/values/0");
      if (text_at(wanted, "/key") == (by_label ? "kubernetes.io/hostname" : "metadata.name") &&
          text_at(wanted, "/operator") == "In" && array_at(wanted, "/values").size() == 1 &&
          is_object_name(name))
        return VolumeNode{name, by_label};
    }
  }
  return std::nullopt;
}

}  // namespace

Volumes::Volumes(ApiClient& client, const std::string& name_space)
    : client_(client),
      claims_path_("/api/v1/namespaces/" + name_space + "/persistentvolumeclaims/") {}

ApiResult<Claim> Volumes::claim(const std::string& name, const std::stop_token& stop) {
  const auto json =
      GANTRY_TRY(get_of_kind(client_, claims_path_ + name, "PersistentVolumeClaim", stop));
  const std::string volume = text_at(json, "/spec/volumeName");
  return Claim{.name = name,
               .uid = text_at(json, "/metadata/uid"),
               .volume = is_object_name(volume) ? volume : std::string(),
               .deleting = !text_at(json, "/metadata/deletionTimestamp").empty()};
}

ApiResult<Volume> Volumes::volume(const std::string& name, const std::stop_token& stop) {
  const auto json = GANTRY_TRY(get_of_kind(client_, kVolumesPath + name, "PersistentVolume", stop));
  return Volume{.name = name, .uid = text_at(json, "/metadata/uid"), .node = only_node(json)};
}

ApiResult<bool> Volumes::exists(const VolumeNode& node, const std::stop_token& stop) {
  const std::string selector = node.is_host_name ? "labelSelector=kubernetes.io%2Fhostname%3D"
                                                 : "fieldSelector=metadata.name%3D";
  const auto json =
      GANTRY_TRY(get_of_kind(client_, "/api/v1/nodes?" + selector + node.name, "NodeList", stop));
  return !array_at(json, "/items").empty();
}

ApiResult<void> Volumes::retain(const Volume& volume, const std::stop_token& stop) {
  const Json patch{{"metadata", {{"uid", volume.uid}}},
                   {"spec", {{"persistentVolumeReclaimPolicy", "Retain"}}}};
  GANTRY_TRY(client_.call({.method = "PATCH",
                           .path = kVolumesPath + volume.name,
                           .body = patch.dump(),
                           .content_type = "application/merge-patch+json"},
                          stop));
  return {};
}

ApiResult<void> Volumes::remove(const Claim& claim, const std::stop_token& stop) {
  GANTRY_TRY(client_.call({.method = "DELETE",
                           .path = claims_path_ + claim.name,
                           .body = Json{{"preconditions", {{"uid", claim.uid}}}}.dump(),
                           .content_type = "application/json"},
                          stop));
  return {};
}

}  // namespace gantry::kube
