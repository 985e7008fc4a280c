// SPDX-License-Identifier: Apache-2.0
// The simulated clock counts microseconds.
#pragma once

#include <cstdint>

namespace gantry::simtest {

inline constexpr std::int64_t kMs = 1000;

}  // namespace gantry::simtest
