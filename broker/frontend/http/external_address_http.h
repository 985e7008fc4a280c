// SPDX-License-Identifier: Apache-2.0
// GET and PUT /v1/external-address, {"address": "host:port"}: where clients outside reach the
// leader of the set, as the key leaderExternalAddress, but for the life of the process only. For
// whoever finds that address while the broker runs, such as the sidecar. An empty one takes it
// away.
#pragma once

#include <functional>

#include "broker/control/admin/handler_context.h"
#include "http/http_server.h"
#include "runtime/shard.h"

namespace gantry::broker {

class ExternalAddressHttp {
 public:
  ExternalAddressHttp(runtime::Shard& shard, http::HttpServer& server);

  // Shard only: from here on requests see the broker / no longer do.
  void attach(HandlerContext& context) { context_ = &context; }
  void detach() { context_ = nullptr; }

 private:
  http::Response put(const http::Request& request);
  // Runs on the shard.
  http::Response ask(std::function<http::Response(HandlerContext&)> question);

  runtime::Shard& shard_;
  HandlerContext* context_ = nullptr;  // shard only
};

}  // namespace gantry::broker
