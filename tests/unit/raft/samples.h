// SPDX-License-Identifier: Apache-2.0
// What several tests of the core need.
#pragma once

#include <cstdint>

#include "base/types.h"

namespace gantry::raft {

inline LogPosition at(std::int64_t v) { return LogPosition(v); }

}  // namespace gantry::raft
