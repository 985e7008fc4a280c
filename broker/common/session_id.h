// SPDX-License-Identifier: Apache-2.0
// Identifies a connected client, whatever protocol it speaks.
#pragma once

#include <cstdint>

namespace gantry::broker {

using SessionId = std::uint64_t;

}  // namespace gantry::broker
