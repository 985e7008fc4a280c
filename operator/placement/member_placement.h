// SPDX-License-Identifier: Apache-2.0
// Evaluates how a broker set's members are spread over nodes and zones. Pure.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>

#include "kube/placement.h"
#include "membership_client/set_state.h"
#include "operator/placement/pod_map.h"

namespace gantry::ops {

struct Colocation {
  kube::Domain domain = kube::Domain::kNode;
  kube::Majority majority{};
};

// Finds a node or zone with a majority of the voters, if there are enough others to avoid that.
std::optional<Colocation> find_colocation(const membership_client::SetState& set,
                                          const PodMap& map);

// For the status: the pod, node and zone of each member.
nlohmann::json placement_json(const membership_client::SetState& set, const PodMap& map);

}  // namespace gantry::ops
