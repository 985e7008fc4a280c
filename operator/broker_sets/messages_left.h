// SPDX-License-Identifier: Apache-2.0
// What would be lost to clients if a broker set went now: messages that somebody has not consumed
// yet, that nobody consumes, or whose time has not come.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "client/broker.h"

namespace gantry::ops {

// One text for each; empty: nothing. `others` lead the other sets, which may know more groups.
// Errors: one of them does not answer.
Result<std::vector<std::string>> messages_left(client::Broker& leader,
                                               std::vector<client::Broker>& others);

}  // namespace gantry::ops
