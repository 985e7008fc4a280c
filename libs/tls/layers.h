// SPDX-License-Identifier: Apache-2.0
// TLS as a layer between sockets and frames. An empty context gives an empty layer. Any thread.
//
// Reading drives the handshake, and nothing is written until it is over. So the owner of a stream
// must wait for input from the start.
#pragma once

#include "net/byte_stream.h"
#include "tls/context.h"

namespace gantry::tls {

// For accepted connections. With `plain_too`, the peer's first byte selects TLS or plain text, so
// both kinds of peers can use one port.
net::StreamLayer server_layer(Context context, bool plain_too);
// For connections that we dial.
net::StreamLayer client_layer(Context context);

}  // namespace gantry::tls
