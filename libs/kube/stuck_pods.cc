// SPDX-License-Identifier: Apache-2.0
#include "kube/stuck_pods.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>

#include "json/fields.h"
#include "json/parse.h"
#include "kube/events.h"
#include "kube/objects.h"
#include "kube/pod_problems.h"
#include "logging/log.h"

namespace gantry::kube {
namespace {

using Json = nlohmann::json;
constexpr Logger kLog("kube");
constexpr std::int64_t kPodStartMs = 60'000;

struct PodHealth {
  explicit PodHealth(const Json& pod)
      : name(text_at(pod, "/metadata/name")),
        revision(text_at(pod, "/metadata/labels/controller-revision-hash")),
        since(text_at(pod, "/metadata/creationTimestamp")),
        is_deleting(!text_at(pod, "/metadata/deletionTimestamp").empty()),
        waits_for_turn(!value_at(pod, "/spec/containers/0/lifecycle/preStop").is_null()),
        has_failed(!scheduling_problem(pod).empty()) {
    for (const Json& condition : array_at(pod, "/status/conditions")) {
      if (text_at(condition, "/type") != "Ready") continue;
      is_ready = text_at(condition, "/status") == "True";
      since = text_at(condition, "/lastTransitionTime");
    }
    for (const Json& status : array_at(pod, "/status/containerStatuses")) {
      if (text_at(status, "/name") != text_at(pod, "/spec/containers/0/name")) continue;
      is_running = !value_at(status, "/state/running").is_null();
      const std::int64_t restarts = number_at(status, "/restartCount").value_or(0);
      const bool has_run =
          is_running || restarts > 0 || !value_at(status, "/state/terminated").is_null();
      has_failed = !container_problem(status).empty() && (!has_run || restarts > 1);
      holds_data =
          has_run && std::ranges::any_of(array_at(pod, "/spec/volumes"), [](const Json& volume) {
            return text_at(volume, "/name") == "store" && volume.contains("emptyDir");
          });
    }
  }

  std::string name, revision, since;
  bool is_deleting, waits_for_turn;
  bool has_failed, is_running = false;  // about the server, which is the first container
  bool is_ready = false, holds_data = false;
};

}  // namespace

StuckPods choose_stuck_pods(const Json& stateful_set, const std::vector<Json>& pods,
                            const std::string& long_ago) {
  const std::string revision = text_at(stateful_set, "/status/updateRevision");
  if (revision.empty() || number_at(stateful_set, "/status/observedGeneration") <
                              number_at(stateful_set, "/metadata/generation")) {
    return {.may_have_more = true};
  }
  const std::vector<PodHealth> all(pods.begin(), pods.end());
  const bool is_complete = std::ssize(all) >= number_at(stateful_set, "/spec/replicas");
  StuckPods stuck;
  for (const PodHealth& pod : all) {
    if (pod.revision == revision || pod.is_ready || pod.is_deleting) continue;
    // A server that is not running does not count toward a quorum.
    const bool is_down =
        !pod.is_running && !pod.holds_data && (pod.has_failed || pod.since < long_ago);
    // Other pods are replaced one at a time. The preStop hook waits until the quorum is safe.
    const auto lets_it_go = [&](const PodHealth& other) {
      return &other == &pod ||
             (!other.is_deleting &&
              (other.is_ready || (other.is_running && pod.waits_for_turn && !pod.holds_data)));
    };
    if (is_down || (stuck.replaced.empty() && is_complete && pod.since < long_ago &&
                    std::ranges::all_of(all, lets_it_go))) {
      stuck.replaced.push_back(pod.name);
    } else {
      stuck.may_have_more = true;
    }
  }
  return stuck;
}

ApiResult<StuckPods> replace_stuck_pods(ApiClient& client, const std::string& name_space,
                                        const std::string& release, const std::stop_token& stop) {
  const ObjectKind kind{.plural = "pods"};
  const auto listed = GANTRY_TRY(
      Objects(client, kind, name_space)
          .select("app.kubernetes.io/name=gantry,app.kubernetes.io/instance=" + release, stop));
  std::map<std::string, std::vector<Json>> by_set;
  for (const Object& object : listed.objects) {
    const Json pod = parse_json(object.json);
    if (text_at(pod, "/metadata/ownerReferences/0/kind") == "StatefulSet")
      by_set[text_at(pod, "/metadata/ownerReferences/0/name")].push_back(pod);
  }
  StuckPods all;
  for (const auto& [name, pods] : by_set) {
    if (std::ranges::all_of(pods, [](const Json& pod) {
          const PodHealth health(pod);
          return health.is_ready || health.is_deleting;
        }))
      continue;
    const auto set =
        Objects(client, {.api_version = "apps/v1", .plural = "statefulsets"}, name_space)
            .get(name, stop);
    if (!set && set.error().is_status(kHttpNotFound)) continue;
    if (!set) return std::unexpected(set.error());
    const StuckPods stuck = choose_stuck_pods(parse_json(set->json), pods,
                                              kube_time(system_clock().wall_ms() - kPodStartMs));
    all.may_have_more |= stuck.may_have_more;
    for (const std::string& pod : stuck.replaced) {
      // The pod may have started since it was listed, so require the same version.
      const Json options{
          {"preconditions",
           {{"resourceVersion", std::ranges::find(listed.objects, pod, &Object::name)->version}}}};
      const auto deleted = client.call({"DELETE", fmt::format("{}/{}", kind.path(name_space), pod),
                                        options.dump(), "application/json"},
                                       stop);
      if (deleted) {
        kLog.info("pod {}/{} is outdated and does not start, so it is replaced", name_space, pod);
        all.replaced.push_back(pod);
      } else if (deleted.error().is_conflict() || deleted.error().is_status(kHttpNotFound)) {
        all.may_have_more = true;
      } else {
        return std::unexpected(deleted.error());
      }
    }
  }
  return all;
}

}  // namespace gantry::kube
