// SPDX-License-Identifier: Apache-2.0
// A gRPC call as its handler sees it, whichever thread runs HTTP/2.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/recycling.h"
#include "base/shared_bytes.h"
#include "grpc_server/grpc_frames.h"
#include "net/connection.h"

namespace gantry::grpc_server {

// The other end of a connection. Its streams share it.
struct Peer {
  net::HostPort address;
  bool is_connected = true;
};

// The responding side of a call. It can be kept after the call has ended; writes then have no
// effect. Shard only.
class CallStream {
 public:
  virtual ~CallStream() = default;

  virtual std::shared_ptr<const Peer> peer() const = 0;
  // True until either side ends the call.
  virtual bool is_open() const = 0;

  // `frames` holds length-prefixed messages, or is empty. The first call also sends the headers.
  virtual void write(std::string frames) = 0;
  // Like write(), but `encode` produces the frames on the socket's thread. They must be short.
  virtual void write_lazily(Encode encode) = 0;
  void finish() { finish(GrpcStatus::kOk, {}); }
  virtual void finish(GrpcStatus status, std::string_view why) = 0;

  // Set these two while the call is open. Each may be empty.
  //
  // Runs once when the call has ended, never inside a method of the stream. `complete` is true if
  // the whole response was sent. The function is then destroyed, so it may own the stream.
  std::move_only_function<void(bool complete)> on_end;
  // Runs when the peer has read the whole response, which it proves by acknowledging a PING that
  // followed. It never runs if the peer cancels the call or the connection closes first. It can be
  // destroyed on any thread.
  std::move_only_function<void()> on_arrived;
};

// Work for the shard. The socket's thread creates it, and normally destroys it too.
class Request : public Recycled {
 public:
  virtual ~Request() = default;
  virtual void serve(const std::shared_ptr<CallStream>& stream) = 0;
  virtual std::size_t memory() const = 0;

  bool is_cheap = false;  // serve() takes only microseconds
};

}  // namespace gantry::grpc_server
