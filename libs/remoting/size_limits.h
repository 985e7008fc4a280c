// SPDX-License-Identifier: Apache-2.0
// How much a server reads on its event loop in one go (docs/reference/limits.md).
#pragma once

#include <string_view>

#include "base/result.h"
#include "remoting/exchange.h"

namespace gantry::remoting {

// Call it before the JSON of a client is decoded, be it a request or a response.
Result<void> check_body_size(std::string_view body);

// For the request filters of both servers. False: the request has been refused.
bool admit_size(Exchange& exchange, bool body_has_own_limit);

}  // namespace gantry::remoting
