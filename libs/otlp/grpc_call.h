// SPDX-License-Identifier: Apache-2.0
// One unary gRPC call over a connection of its own. Blocks; any thread.
#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"

namespace gantry::otlp {

struct Endpoint {
  std::string origin;    // SCHEME://HOST[:PORT]
  bool uses_tls = true;  // with a certificate for the host from one of the system's CAs

  // "http://host:port", "https://host:port" or "host:port". The port defaults to the scheme's.
  static Result<Endpoint> parse(std::string_view text);
};

using Headers = std::vector<std::pair<std::string, std::string>>;

// Succeeds if the server's status is OK. The response message is not read.
Result<void> call_grpc(const Endpoint& endpoint, std::string_view path, const Headers& headers,
                       std::string_view message, std::chrono::milliseconds timeout);

}  // namespace gantry::otlp
