// SPDX-License-Identifier: Apache-2.0
// Security changes in steps, because members work only with members that are at most one step away
// (ADR 0023). Pure.
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string_view>

#include "base/result.h"
#include "operator/clusters/release.h"

namespace gantry::ops {

enum class SecurityStep : std::uint8_t { kOff, kOffered, kEnforced, kTlsRequired };

const char* to_string(SecurityStep step);
std::optional<SecurityStep> parse_security_step(std::string_view text);

// Returns the step that the release's brokers are configured for.
SecurityStep installed_step(const Release& release);
// Returns the step that `values` request. `auto` keeps the installed step.
Result<SecurityStep> wanted_step(const nlohmann::json& values, SecurityStep installed);

// Moves one step toward `wanted`, once all pods run the installed step. Until then, the only safe
// move is back to `settled`, the step of the pods that have not been replaced yet.
SecurityStep next_step(SecurityStep installed, SecurityStep wanted,
                       std::optional<SecurityStep> settled);

void set_step(nlohmann::json& values, SecurityStep step);

}  // namespace gantry::ops
