// SPDX-License-Identifier: Apache-2.0
// Private to libs/net: the form in which decoded commands cross threads. It needs no parsing and
// holds no pointers, so it can be copied as bytes. It never leaves the process.
#pragma once

#include <string>
#include <string_view>

#include "protocol/command.h"

namespace gantry::net {

// Appends a command that was decoded from a frame.
void pack(const protocol::CommandView& command, std::string& out);
// Removes the first command from `packed`. The views in `out` point into its bytes.
void unpack(std::string_view& packed, protocol::CommandView& out);

}  // namespace gantry::net
