// SPDX-License-Identifier: Apache-2.0
// A client's encryption and authentication. An empty field disables its feature.
#pragma once

#include <functional>

#include "net/byte_stream.h"
#include "protocol/command.h"

namespace gantry::net {

struct ClientSecurity {
  StreamLayer layer{};                             // between the sockets and the frames
  std::function<void(protocol::Command&)> sign{};  // runs last, before each request is sent
};

}  // namespace gantry::net
