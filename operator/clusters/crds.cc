// SPDX-License-Identifier: Apache-2.0
#include "operator/clusters/crds.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "json/fields.h"
#include "json/parse.h"
#include "operator/clusters/installer.h"
#include "operator/clusters/release.h"

namespace gantry::ops {
namespace {

constexpr int kEstablishedLooks = 150;
constexpr std::chrono::milliseconds kEstablishedPause{200};

bool is_established(const kube::Object& definition) {
  const nlohmann::json json = parse_json(definition.json);
  return std::ranges::any_of(array_at(json, "/status/conditions"),
                             [](const nlohmann::json& condition) {
                               return text_at(condition, "/type") == "Established" &&
                                      text_at(condition, "/status") == "True";
                             });
}

}  // namespace

Result<std::string> apply_crds(const kube::ServiceAccount& account, const std::string& directory) {
  kube::ApiClient client(account, cluster_api_options());
  kube::Objects definitions(
      client, {"apiextensions.k8s.io/v1", "CustomResourceDefinition", "customresourcedefinitions"},
      "");
  std::string names;
  std::error_code unreadable;
  for (const auto& entry : std::filesystem::directory_iterator(directory, unreadable)) {
    if (entry.path().extension() != ".yaml") continue;
    std::ifstream file(entry.path());
    const std::string yaml(std::istreambuf_iterator<char>(file), {});
    const std::string name = yaml_text(yaml, {"metadata", "name"});
    if (name.empty())
      return make_error(ErrorCode::kCorrupt,
                        entry.path().string() + ": expected a CustomResourceDefinition");
    auto definition = definitions.apply(name, yaml, kClusterOperator);
    for (int look = 0; definition && !is_established(*definition); ++look) {
      if (look == kEstablishedLooks)
        return make_error(ErrorCode::kTimeout, name + " is not established");
      kube::wait_or_stop(kEstablishedPause, {});
      definition = definitions.get(name);
    }
    if (!definition) return make_error(ErrorCode::kUnavailable, definition.error().describe());
    names += " " + name;
  }
  if (names.empty())
    return make_error(ErrorCode::kNotFound, directory + " has no CustomResourceDefinitions");
  return "applied" + names;
}

}  // namespace gantry::ops
