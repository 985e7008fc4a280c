// SPDX-License-Identifier: Apache-2.0
// Private to libs/net: a client's default handler for the requests that servers send.
#pragma once

#include "net/connection.h"

namespace gantry::net {

// Responds with code 3 (REQUEST_CODE_NOT_SUPPORTED), and ignores one-way requests.
class RefuseRequests final : public ConnectionHandler {
 public:
  void on_request(Connection& connection, protocol::CommandView& request) override;
};

}  // namespace gantry::net
