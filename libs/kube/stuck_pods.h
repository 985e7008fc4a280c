// SPDX-License-Identifier: Apache-2.0
// Replaces outdated pods of a release's StatefulSets that cannot start or never become ready. The
// leader's sidecar restarts all others, but a set with such pods may have no leader
// (docs/internals/adr/0012-members-follow-pods.md). Volume claims are never touched.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <stop_token>
#include <string>
#include <vector>

#include "kube/api_client.h"

namespace gantry::kube {

struct StuckPods {
  std::vector<std::string> replaced{};  // their names
  bool may_have_more = false;           // a later call may replace another
};

// Pure. A pod that has not been ready since `long_ago` counts as stuck rather than starting.
StuckPods choose_stuck_pods(const nlohmann::json& stateful_set,
                            const std::vector<nlohmann::json>& pods, const std::string& long_ago);

// Needs the permissions to list and delete pods, and to read StatefulSets.
ApiResult<StuckPods> replace_stuck_pods(ApiClient& client, const std::string& name_space,
                                        const std::string& release,
                                        const std::stop_token& stop = {});

}  // namespace gantry::kube
