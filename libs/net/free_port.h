// SPDX-License-Identifier: Apache-2.0
// Whether this process could listen on a port.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace gantry::net {

// Binds the port for a moment, on any thread. kInvalidArgument if it is taken or not allowed; the
// message begins with `what`.
Result<void> check_port_is_free(std::string_view what, const std::string& address, int port);

}  // namespace gantry::net
