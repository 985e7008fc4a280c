// SPDX-License-Identifier: Apache-2.0
// Removes the leader label from the pods of former leaders. Their own sidecars cannot do that after
// a crash or on a lost node, and the leader Service would still send clients there. Belongs to one
// thread.
#pragma once

#include <cstdint>
#include <optional>
#include <stop_token>
#include <string>

#include "kube/pods.h"
#include "kube/stateful_sets.h"
#include "sidecar/leader_label/leader_label.h"

namespace gantry::sidecar {

class StaleLabels {
 public:
  // A pod that does not belong to a StatefulSet knows no other pods, and removes nothing.
  StaleLabels(kube::Pods pods, const std::string& own_pod, LeaderLabel label);

  // The broker of this pod leads in `term`. Labels of that term and of later ones stay. After a
  // success, another call for the same term costs no request, until look_again().
  kube::ApiResult<void> remove_before(std::int64_t term, const std::stop_token& stop = {});
  void look_again() { done_term_ = 0; }

 private:
  kube::ApiResult<void> remove_from(const std::string& name, std::int64_t term,
                                    const std::stop_token& stop);

  kube::Pods pods_;
  const std::optional<kube::PodOrdinal> own_;
  const LeaderLabel label_;
  std::int64_t done_term_ = 0;
};

}  // namespace gantry::sidecar
