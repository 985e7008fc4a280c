// SPDX-License-Identifier: Apache-2.0
// One remoting connection, incoming or outgoing. It decodes received bytes into commands, and
// writes its output once per loop iteration. Either side may send requests. Use it only on the
// shard that created it.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"
#include "base/shared_bytes.h"
#include "protocol/command.h"

namespace gantry::net {

// An id is never reused within a process, so it is safe to keep after its connection has closed.
using ConnectionId = std::uint64_t;

struct HostPort {
  // An IP address; IPv6 has no brackets. An IPv4-mapped IPv6 address is given as IPv4.
  std::string host;
  std::uint16_t port = 0;
  std::string text() const;  // "10.0.0.1:4711", "[::1]:4711"
};
// Parses "host:port". An IPv6 host may have brackets. Port 0 is rejected.
Result<HostPort> parse_host_port(std::string_view text);

class Connection {
 public:
  using Reply = std::move_only_function<void(Result<protocol::Command>)>;

  virtual ~Connection() = default;
  virtual ConnectionId id() const = 0;
  virtual const HostPort& peer() const = 0;
  virtual const HostPort& local() const = 0;
  virtual bool open() const = 0;

  // Append whole frames to this buffer, then call touch(). The bytes are sent in one write at the
  // end of the loop iteration.
  virtual std::string& output() = 0;
  // Like output().append(), but an implementation can avoid the copy by keeping a reference to
  // `block`.
  virtual void append_shared(const SharedBytes& block) { output().append(*block); }
  // Like encode(output()), but an implementation can run `encode` on the socket's thread. It must
  // append at most `bytes_max` bytes.
  virtual void append_lazily(std::size_t /*bytes_max*/, Encode encode) { encode(output()); }
  // False if append_lazily() always encodes at once. Appending to output() is then cheaper.
  virtual bool can_encode_lazily() const { return false; }
  virtual void touch() = 0;
  // Bytes appended and not yet taken by the kernel.
  virtual std::size_t output_pending() const = 0;

  // Encodes the command into output() and calls touch().
  virtual void send(const protocol::Command& command) = 0;
  // Sends a request with a new request id. `reply` runs exactly once, later, on this shard. It gets
  // the response, kTimeout, or kUnavailable (the connection closed).
  virtual void call(protocol::Command request, std::chrono::milliseconds timeout, Reply reply) = 0;
  virtual void send_oneway(protocol::Command request) = 0;

  // Tries once to write the pending output, then closes and logs `reason`. open() is false at once;
  // on_close() follows at the end of the loop iteration, never inside close().
  virtual void close(std::string_view reason) = 0;
};

// Receives the events of a connection, on that connection's shard.
class ConnectionHandler {
 public:
  virtual ~ConnectionHandler() = default;
  virtual void on_open(Connection& /*connection*/) {}
  // `request` is valid only until this function returns. Incoming responses do not arrive here, but
  // at the callback passed to Connection::call().
  virtual void on_request(Connection& connection, protocol::CommandView& request) = 0;
  // After this call the connection is gone.
  virtual void on_close(Connection& /*connection*/) {}
};

}  // namespace gantry::net
