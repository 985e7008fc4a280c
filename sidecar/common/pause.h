// SPDX-License-Identifier: Apache-2.0
// How the threads of the sidecar wait between two looks at things that nobody tells them of.
#pragma once

#include <chrono>
#include <stop_token>

namespace gantry::sidecar {

// False: `stop` came first.
bool pause(std::chrono::milliseconds delay, const std::stop_token& stop);
void pause(std::chrono::milliseconds delay);

}  // namespace gantry::sidecar
