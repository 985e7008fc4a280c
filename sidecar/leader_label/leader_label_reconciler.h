// SPDX-License-Identifier: Apache-2.0
// Makes the leader label of one pod match its broker's role. The pod is cached, so step() calls the
// API server only to change the label or to refresh the cache. Not thread-safe.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <stop_token>
#include <string>

#include "kube/pods.h"
#include "sidecar/leader_label/leader_label.h"

namespace gantry::sidecar {

struct PodIdentity {
  std::string name;
  std::string uid;  // if empty, the uid is taken from the first read of the pod
};

enum class StepResult : std::uint8_t {
  kInStep,   // the label matches the broker's role
  kUnknown,  // the broker's role is unknown
  kFailed,   // the pod could not be read or updated
  kLost,     // the pod was deleted, or replaced by one of the same name
};

struct Step {
  StepResult result = StepResult::kFailed;
  std::optional<bool> changed{};  // true if the step set the label, false if it removed it
  std::optional<kube::ApiError> error{};
  std::string obstacle{};  // why the label could not be reconciled; empty for kInStep
};

class LeaderLabelReconciler {
 public:
  LeaderLabelReconciler(kube::Pods pods, PodIdentity identity, LeaderLabel label);

  // Sets or removes the leader label to match `leads`; nullopt leaves it alone. `look` forces a
  // fresh read of the pod. `stop` interrupts the waits between retries.
  Step step(std::optional<bool> leads, std::int64_t term, bool look,
            const std::stop_token& stop = {});

  const std::optional<kube::Pod>& pod() const { return pod_; }
  const std::string& uid() const { return identity_.uid; }

 private:
  std::expected<void, Step> look_at_pod(const std::stop_token& stop);
  Step fail(kube::ApiError error);
  bool as_wanted(bool leads, std::int64_t term) const;

  kube::Pods pods_;
  PodIdentity identity_;
  const LeaderLabel label_;
  std::optional<kube::Pod> pod_;
};

}  // namespace gantry::sidecar
