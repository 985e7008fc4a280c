// SPDX-License-Identifier: Apache-2.0
// Converts responses of NameServers and brokers into Results. Pure functions.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "protocol/codes.h"
#include "protocol/command.h"

namespace gantry::client {

// Builds an error from the first line of a response's remark and the name of its code. `who` is
// like "broker 10.0.0.1:10911". The error is kNotFound if the topic, group or message does not
// exist, kBusy if a retry may succeed, and kInvalidArgument if the request was rejected.
Error error_of(const protocol::Command& answer, std::string_view who);

// Everything but SUCCESS is an error.
Result<void> require_success(const protocol::Command& answer, std::string_view who);

bool has_code(const protocol::Command& answer, protocol::ResponseCode code);

// Returns a required integer field of a response. Fails with kCorrupt, naming field and sender.
Result<std::int64_t> int_field(const protocol::Command& answer, std::string_view name,
                               std::string_view who);
// The same for a string.
Result<std::string> text_field(const protocol::Command& answer, std::string_view name,
                               std::string_view who);

}  // namespace gantry::client
