// SPDX-License-Identifier: Apache-2.0
// Forwards TCP connections unchanged to another address. Each takes two threads, which is
// acceptable for development.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/result.h"

namespace gantry::cli {

// Gives the addresses to try for a new connection. Calls come from one thread.
using ForwardTargets = std::function<std::vector<std::string>()>;

// Listens on all IPv4 addresses, and serves until the process ends.
Result<void> forward_port(std::uint16_t port, ForwardTargets targets);

}  // namespace gantry::cli
