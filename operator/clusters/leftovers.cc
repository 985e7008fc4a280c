// SPDX-License-Identifier: Apache-2.0
#include "operator/clusters/leftovers.h"

#include <fmt/core.h>

#include "json/fields.h"
#include "json/parse.h"
#include "logging/log.h"

namespace gantry::ops {
namespace {

using Json = nlohmann::json;
constexpr Logger kLog("operator");

bool holds_data(const ManifestObject& object) {
  return object.kind.kind == "PersistentVolumeClaim" || object.kind.kind == "Secret";
}

Result<void> unless_missing(const kube::ApiError& error) {
  if (error.is_status(kube::kHttpNotFound)) return {};
  return make_error(ErrorCode::kUnavailable, error.describe());
}

Result<void> remove_left(kube::ApiClient& installer, const HelmTarget& target,
                         const ManifestObject& object, const std::stop_token& stop) {
  const auto live = kube::Objects(installer, object.kind, target.name_space).get(object.name, stop);
  // An adopted release may name objects that the installer has no permission for.
  if (!live)
    return object.kind.kind.starts_with("Cluster") ? Result<void>() : unless_missing(live.error());
  // The revision may never have created this object, and it may belong to someone else.
  const Json json = parse_json(live->json);
  const bool is_hook = !text_at(json, "/metadata/annotations/helm.sh~1hook").empty();
  if (text_at(json, is_hook ? "/metadata/labels/app.kubernetes.io~1instance"
                            : "/metadata/annotations/meta.helm.sh~1release-name") != target.release)
    return {};
  const Json options{{"propagationPolicy", "Background"}, {"preconditions", {{"uid", live->uid}}}};
  const auto deleted = installer.call(
      {"DELETE", fmt::format("{}/{}", object.kind.path(target.name_space), object.name),
       options.dump(), "application/json"},
      stop);
  if (!deleted) return unless_missing(deleted.error());
  kLog.info("{} of an earlier revision of {}/{} is deleted", object.title(), target.name_space,
            target.release);
  return {};
}

}  // namespace

Result<void> remove_left_objects(kube::ApiClient& installer, const HelmTarget& target,
                                 const Release& failed, const Release& current,
                                 const std::stop_token& stop) {
  for (const auto* const objects : {&failed.objects, &failed.hooks}) {
    for (const ManifestObject& object : *objects) {
      if (!holds_data(object) && current.counterpart(object) == nullptr)
        GANTRY_TRY(remove_left(installer, target, object, stop));
    }
  }
  return {};
}

Json removal_patch(const Json& failed, const Json& current) {
  Json patch = Json::object();
  for (const auto& [key, value] : failed.items()) {
    const Json wanted = current.is_object() ? current.value(key, Json()) : Json();
    if (value == wanted) continue;
    if (value.is_object() && (wanted.is_object() || key == "annotations" || key == "labels")) {
      if (Json inner = removal_patch(value, wanted); !inner.empty()) patch[key] = std::move(inner);
    } else if (wanted.is_null() || wanted.is_array()) {
      patch[key] = wanted;
    }
  }
  return patch;
}

Result<void> remove_left_fields(kube::ApiClient& installer, const HelmTarget& target,
                                const Release& failed, const Release& current,
                                const std::stop_token& stop) {
  for (const ManifestObject& object : failed.objects) {
    const ManifestObject* const wanted = current.counterpart(object);
    if (wanted == nullptr || wanted->yaml == object.yaml || holds_data(object)) continue;
    const Json patch = removal_patch(object.json(), wanted->json());
    if (patch.empty()) continue;
    const auto patched =
        kube::Objects(installer, object.kind, target.name_space)
            .merge(object.name, patch.dump(-1, ' ', false, Json::error_handler_t::replace), stop);
    if (!patched) GANTRY_TRY(unless_missing(patched.error()));
  }
  return {};
}

}  // namespace gantry::ops
