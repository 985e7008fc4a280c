// SPDX-License-Identifier: Apache-2.0
// The connections and threads of an HttpServer, on Boost.Asio and Boost.Beast. One thread accepts
// connections, reads requests and writes responses. No other thread waits for a client, so a slow
// client costs memory and a slot, but no thread. Private to libs/http.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"
#include "http/http_server.h"

namespace gantry::http {

struct Incoming {
  Request request{};                             // without `params`
  std::map<std::string, std::string> headers{};  // by lower-case name
};

class Listener {
 public:
  struct Service {
    std::function<Lane(const Request&)> lane_of;
    std::function<Response(Incoming&)> serve;  // runs in that lane
    std::function<Response(int status, std::string_view why)> refuse;
  };

  static Result<std::unique_ptr<Listener>> open(const HttpServerOptions& options, Service service,
                                                const std::string& address, int port);
  // Stops accepting requests, and returns when all accepted ones have a response.
  virtual ~Listener() = default;
  virtual int port() const = 0;
};

}  // namespace gantry::http
