// SPDX-License-Identifier: Apache-2.0
// The time and the term of commands, for tests in which they do not matter.
#pragma once

#include "state/commands.h"

namespace gantry::state {

inline constexpr CommandStamp kStamp{1700000000123, Term(7)};

}  // namespace gantry::state
