// SPDX-License-Identifier: Apache-2.0
// Private to libs/tls. A handshake step takes up to several milliseconds of CPU time, depending on
// the client's choices. So the loop only does the I/O, and another thread computes (Loop::offload).
// Established connections are served meanwhile.
#pragma once

#include <atomic>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "net/byte_stream.h"
#include "runtime/loop.h"
#include "tls/context.h"
#include "tls/session.h"

namespace gantry::tls {

class OffloadedHandshake {
 public:
  // `received` has the client's first bytes. `stream` must outlive this object and the session.
  OffloadedHandshake(runtime::Loop& loop, SslContext context, net::ByteStream& stream,
                     std::string_view received)
      : loop_(loop), context_(std::move(context)), stream_(stream), received_(received) {}

  // Sends and receives as much as possible, with `room` as its buffer. Returns the reason for a
  // failure, or an empty string.
  std::string_view advance(std::span<char> room);
  // Null until the handshake is complete. Afterwards, this object is of no further use.
  std::unique_ptr<Session> take_session();
  // Runs `ready` when advance() can make progress. `ready` must keep this object alive.
  void when_ready(net::ByteStream::Ready ready);
  // Call it when the connection is closed. A step that is still queued is then skipped.
  void cancel() { is_cancelled_ = true; }

 private:
  void compute();

  runtime::Loop& loop_;
  const SslContext context_;
  net::ByteStream& stream_;
  std::unique_ptr<Session> session_;  // created by the first step, because that is slow too
  std::string received_, unsent_;
  bool is_computing_ = false;  // the session and both strings belong to the other thread
  std::atomic<bool> is_cancelled_ = false;
};

}  // namespace gantry::tls
