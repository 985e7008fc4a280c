// SPDX-License-Identifier: Apache-2.0
// Helpers shared by the broker's HTTP handlers.
#pragma once

#include <chrono>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "errors/cause.h"
#include "http/http_server.h"

namespace gantry::broker {

// How long a handler waits for the log shard.
inline constexpr std::chrono::milliseconds kShardTimeout{5000};

// Invalid UTF-8 in `message` is replaced, because the message may quote bytes from a request.
inline http::Response http_error(int status, Cause cause, std::string message) {
  const nlohmann::json body{{"error", numbered(cause, std::move(message))}};
  return {.status = status,
          .body = body.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace)};
}

inline http::Response not_serving() {
  return http_error(503, Cause::kNotServing, "the broker is not serving");
}

}  // namespace gantry::broker
