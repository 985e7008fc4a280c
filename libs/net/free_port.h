// SPDX-License-Identifier: Apache-2.0
// Whether this process could listen on a port.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace gantry::net {

// Binds the port briefly. Fails with kInvalidArgument if it is in use or not permitted; the message
// begins with `what`. Thread-safe.
Result<void> check_port_is_free(std::string_view what, const std::string& address, int port);

}  // namespace gantry::net
