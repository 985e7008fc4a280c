// SPDX-License-Identifier: Apache-2.0
// The socket of one HttpServer client. The client's first byte selects TLS or plain text.
// Non-blocking. Private to libs/http.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include "tls/context.h"

struct ssl_st;

namespace gantry::http {

class ClientSocket {
 public:
  // The number of bytes transferred, which may be 0, or nullopt if the connection has ended.
  using Moved = std::optional<std::size_t>;

  // The caller keeps ownership of `socket`.
  ClientSocket(int socket, tls::Context tls) : socket_(socket), offered_(std::move(tls)) {}

  // `room` must fit a whole TLS record (16 KiB). Otherwise bytes could stay buffered where poll()
  // cannot see them.
  Moved read(std::span<char> room);
  Moved write(std::string_view bytes);
  // Ends the output. After this, the data that read() returns is meaningless.
  void end_output();

  bool encrypted() const { return ssl_ != nullptr; }
  // If true, call read() when the socket becomes writable, to continue the handshake.
  bool read_waits_to_write() const;

 private:
  Moved look_at_first_byte();
  Moved after_tls(int outcome, std::size_t bytes) const;

  int socket_;
  tls::Context offered_;  // empty once the client has chosen TLS or plain text
  std::shared_ptr<ssl_st> ssl_;
};

}  // namespace gantry::http
