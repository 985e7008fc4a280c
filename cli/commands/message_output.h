// SPDX-License-Identifier: Apache-2.0
// Messages as text and as JSON.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "client/message.h"

namespace gantry::cli {

// Has `body` if the body is UTF-8, otherwise `bodyBase64`. A longer body is cut at the limit.
nlohmann::ordered_json message_json(const client::Message& message, std::size_t body_bytes_max);
// Everything about one message, its body last.
std::string message_details(const client::Message& message);
// One line with the location, time, tag, keys and body.
std::string message_line(const client::Message& message, const std::string& broker_name);

}  // namespace gantry::cli
