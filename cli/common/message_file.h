// SPDX-License-Identifier: Apache-2.0
// The lines of a message file, which `gantry standby surplus` writes and `gantry produce --file`
// sends (docs/reference/cli.md). Pure functions.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "client/send_request.h"

namespace gantry::cli {

// One JSON object, without a line break. A delay must be in `deliver_at_ms`.
std::string to_message_line(client::OutgoingMessage message);
Result<client::OutgoingMessage> parse_message_line(std::string_view line);

}  // namespace gantry::cli
