// SPDX-License-Identifier: Apache-2.0
// Error messages about the feature level, each with its remedy.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace gantry::state {

// For a request that the broker set's `level` does not allow. `what` is a noun in the singular.
std::string level_too_low(std::string_view what, std::int32_t needed, std::int32_t level);

// For stored data that this build cannot apply.
std::string release_too_old(std::string_view what, std::int32_t needed, std::int32_t supported);

}  // namespace gantry::state
