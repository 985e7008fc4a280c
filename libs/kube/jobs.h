// SPDX-License-Identifier: Apache-2.0
// The state of a Job (batch/v1).
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <stop_token>
#include <string>

#include "kube/api_client.h"

namespace gantry::kube {

enum class JobState : std::uint8_t { kRunning, kComplete, kFailed };

JobState job_state(const nlohmann::json& job);

// Returns why the Job has failed or does not start: its newest pod's last output or state, or else
// the Job's own condition. Empty if nothing is wrong.
std::string job_problem(ApiClient& client, const nlohmann::json& job,
                        const std::stop_token& stop = {});

}  // namespace gantry::kube
