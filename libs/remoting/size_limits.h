// SPDX-License-Identifier: Apache-2.0
// Limits how much input a server decodes at once on its event loop (docs/reference/limits.md).
#pragma once

#include <string_view>

#include "base/result.h"
#include "remoting/exchange.h"

namespace gantry::remoting {

// Call it before decoding JSON from a client, in a request or a response.
Result<void> check_body_size(std::string_view body);

// For the request filters of both servers. Returns false if it has rejected the request.
bool admit_size(Exchange& exchange, bool body_has_own_limit);

}  // namespace gantry::remoting
