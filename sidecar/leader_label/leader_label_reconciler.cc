// SPDX-License-Identifier: Apache-2.0
#include "sidecar/leader_label/leader_label_reconciler.h"

#include <utility>

namespace gantry::sidecar {

LeaderLabelReconciler::LeaderLabelReconciler(kube::Pods pods, PodIdentity identity,
                                             LeaderLabel label)
    : pods_(std::move(pods)), identity_(std::move(identity)), label_(std::move(label)) {}

Step LeaderLabelReconciler::step(std::optional<bool> leads, std::int64_t term, bool look,
                                 const std::stop_token& stop) {
  if (look || !pod_) {
    if (auto read = look_at_pod(stop); !read) return std::move(read).error();
  }
  if (!leads) {
    return {.result = StepResult::kUnknown, .obstacle = "the broker's role is not known yet"};
  }
  if (as_wanted(*leads, term)) return {.result = StepResult::kInStep};
  const kube::LabelChanges changes = *leads ? label_.setting(term) : label_.removal();
  auto changed = pods_.change_labels(identity_.name, identity_.uid, changes, stop);
  if (!changed) return fail(std::move(changed).error());
  pod_ = *std::move(changed);
  if (as_wanted(*leads, term)) return {.result = StepResult::kInStep, .changed = *leads};
  pod_.reset();
  return {.result = StepResult::kFailed,
          .obstacle = "the API server accepted the change of " + label_.key() +
                      ", but the pod does not show it"};
}

std::expected<void, Step> LeaderLabelReconciler::look_at_pod(const std::stop_token& stop) {
  auto found = pods_.get(identity_.name, stop);
  if (!found) return std::unexpected(fail(std::move(found).error()));
  if (identity_.uid.empty()) identity_.uid = found->uid;
  if (found->uid != identity_.uid) {
    pod_.reset();
    return std::unexpected(Step{.result = StepResult::kLost,
                                .obstacle = "the name " + identity_.name +
                                            " belongs to another pod now, uid " + found->uid +
                                            " instead of " + identity_.uid});
  }
  pod_ = *std::move(found);
  return {};
}

Step LeaderLabelReconciler::fail(kube::ApiError error) {
  // A conflict or a missing pod shows that the cached pod is stale.
  if (error.is_conflict() || error.is_status(404)) pod_.reset();
  Step step{.result = error.is_status(404) ? StepResult::kLost : StepResult::kFailed,
            .obstacle = error.describe()};
  step.error = std::move(error);
  return step;
}

// Whether the label matches the broker's role. Comparing the term makes a re-elected leader write
// the label again, in case another sidecar has removed it.
bool LeaderLabelReconciler::as_wanted(bool leads, std::int64_t term) const {
  return leads ? label_.term_of(*pod_) == term : !label_.is_on(*pod_);
}

}  // namespace gantry::sidecar
