// SPDX-License-Identifier: Apache-2.0
#include "kube/nodes.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "json/fields.h"
#include "json/parse.h"
#include "kube/objects.h"

namespace gantry::kube {
namespace {

using Json = nlohmann::json;
using NodeLabels = std::map<std::string, std::string, std::less<>>;

// The numeric operators Gt and Lt count as met.
bool meets(const NodeLabels& labels, const Json& requirement) {
  const auto label = labels.find(text_at(requirement, "/key"));
  const bool exists = label != labels.end();
  const bool listed =
      exists && std::ranges::count(array_at(requirement, "/values"), Json(label->second)) > 0;
  const std::string test = text_at(requirement, "/operator");
  if (test == "In") return listed;
  if (test == "NotIn") return !listed;
  return test == "DoesNotExist" ? !exists : exists;
}

bool is_selected(const NodeLabels& labels, const Json& pod_spec) {
  for (const auto& [key, value] : texts_at(pod_spec, "/nodeSelector")) {
    const auto label = labels.find(key);
    if (label == labels.end() || label->second != value) return false;
  }
  const Json& terms = array_at(
      pod_spec,
      "/affinity/nodeAffinity/requiredDuringSchedulingIgnoredDuringExecution/nodeSelectorTerms");
  return terms.empty() || std::ranges::any_of(terms, [&](const Json& term) {
           return std::ranges::all_of(array_at(term, "/matchExpressions"),
                                      [&](const Json& wanted) { return meets(labels, wanted); });
         });
}

bool is_tolerated(const Json& taint, const Json& pod_spec) {
  const std::string key = text_at(taint, "/key"), effect = text_at(taint, "/effect");
  // Kubernetes sets these taints for transient conditions, which `usable` covers.
  if (key.starts_with("node.kubernetes.io/") || effect == "PreferNoSchedule") return true;
  return std::ranges::any_of(array_at(pod_spec, "/tolerations"), [&](const Json& toleration) {
    const auto fits = [&](const char* field, const std::string& value) {
      return text_at(toleration, field).empty() || text_at(toleration, field) == value;
    };
    return fits("/key", key) && fits("/effect", effect) &&
           (text_at(toleration, "/operator") == "Exists" ||
            text_at(toleration, "/value") == text_at(taint, "/value"));
  });
}

}  // namespace

Node parse_node(const Json& node, const Json& pod_spec) {
  const bool ready =
      std::ranges::any_of(array_at(node, "/status/conditions"), [](const Json& condition) {
        return text_at(condition, "/type") == "Ready" && text_at(condition, "/status") == "True";
      });
  const bool tolerated = std::ranges::all_of(
      array_at(node, "/spec/taints"), [&](const Json& t) { return is_tolerated(t, pod_spec); });
  return {.name = text_at(node, "/metadata/name"),
          .zone = text_at(node, "/metadata/labels/topology.kubernetes.io~1zone"),
          .eligible = tolerated && is_selected(texts_at(node, "/metadata/labels"), pod_spec),
          .usable = ready && !flag_at(node, "/spec/unschedulable").value_or(false)};
}

ApiResult<std::vector<Node>> list_nodes(ApiClient& client, const Json& pod_spec,
                                        const std::stop_token& stop) {
  std::vector<Node> nodes;
  const auto take = [&](const Object& node) {
    nodes.push_back(parse_node(parse_json(node.json), pod_spec));
  };
  GANTRY_TRY(Objects(client, {.kind = "Node", .plural = "nodes"}, "").for_each(take, stop));
  return nodes;
}

}  // namespace gantry::kube
