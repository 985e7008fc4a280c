// SPDX-License-Identifier: Apache-2.0
// Private to libs/tls. A step of a handshake computes for up to several milliseconds, and the
// client chooses how long. So the loop only moves the bytes, and another thread computes
// (Loop::offload). Established connections are served meanwhile.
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
  // `received`: the client's first bytes. `stream` must outlive this object and the session.
  OffloadedHandshake(runtime::Loop& loop, SslContext context, net::ByteStream& stream,
                     std::string_view received)
      : loop_(loop), context_(std::move(context)), stream_(stream), received_(received) {}

  // Sends and receives what it can, with `room` as its buffer. Returns why it has failed, if it
  // has.
  std::string_view advance(std::span<char> room);
  // Null until the handshake is complete. Afterwards, this object is of no further use.
  std::unique_ptr<Session> take_session();
  // Runs `ready` when advance() can get further. `ready` must keep this object alive.
  void when_ready(net::ByteStream::Ready ready);
  // The connection is closed, so a step that still waits is skipped.
  void cancel() { is_cancelled_ = true; }

 private:
  void compute();

  runtime::Loop& loop_;
  const SslContext context_;
  net::ByteStream& stream_;
  std::unique_ptr<Session> session_;  // made by the first step, because that takes time too
  std::string received_, unsent_;
  bool is_computing_ = false;  // the session and both strings belong to the other thread
  std::atomic<bool> is_cancelled_ = false;
};

}  // namespace gantry::tls
