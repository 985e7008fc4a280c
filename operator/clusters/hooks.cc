// SPDX-License-Identifier: Apache-2.0
#include "operator/clusters/hooks.h"

#include <algorithm>

#include "json/fields.h"
#include "json/parse.h"
#include "kube/jobs.h"
#include "kube/pod_problems.h"
#include "operator/clusters/secret_reconciler.h"

namespace gantry::ops {

bool needs_hooks(kube::ApiClient& installer, const std::string& name_space,
                 const Revisions& revisions, const Release& next) {
  // The hooks of a failed revision may have issued other certificates.
  if (!revisions.deployed ||
      (revisions.latest != revisions.deployed &&
       value_at(revisions.latest->values, "/security") != value_at(next.values, "/security")))
    return true;
  for (const ManifestObject& hook : next.hooks) {
    // A Job's name contains a hash of its spec.
    if (hook.text({"metadata", "annotations", "helm.sh/hook"}) != "pre-install,pre-upgrade" ||
        std::ranges::count(revisions.deployed->hooks, hook.title(), &ManifestObject::title) == 0)
      return true;
  }
  const NeededSecrets needed = needed_secrets(next);
  const auto live = read_secrets(installer, name_space, needed);
  return !live || live->size() < needed.size() ||
         !plan_secrets(needed, *live, {}).for_hooks.empty();
}

HookJob unfinished_hook(kube::ApiClient& installer, const std::string& name_space,
                        const Release& release, const std::stop_token& stop) {
  for (const ManifestObject& hook : release.hooks) {
    if (hook.kind.kind != "Job") continue;
    const auto live = kube::Objects(installer, hook.kind, name_space).get(hook.name, stop);
    if (!live) continue;
    const nlohmann::json job = parse_json(live->json);
    if (kube::job_state(job) == kube::JobState::kComplete) continue;
    const std::string problem = kube::workload_problem(installer, job, stop);
    return {true, problem.empty() ? "" : hook.title() + ": " + problem};
  }
  return {};
}

}  // namespace gantry::ops
