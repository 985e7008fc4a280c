// SPDX-License-Identifier: Apache-2.0
// Private to libs/net: waits until more bytes arrive at a socket that has been read empty.
//
// Asio registers each socket with epoll once, edge-triggered. Its async_wait() cannot know whether
// the socket is empty, so each call registers it again with epoll_ctl(). This class queues its own
// operation with Asio's reactor instead, which needs no system call and no allocation (ADR 0060).
#pragma once

#include <boost/asio/detail/reactor.hpp>
#include <boost/asio/detail/reactor_op.hpp>
#include <cassert>
#include <utility>

#include "net/byte_stream.h"
#include "net/socket.h"

namespace gantry::net {

class EdgeWaitSocket final : public TcpSocket, private boost::asio::detail::reactor_op {
 public:
  explicit EdgeWaitSocket(TcpSocket socket)
      : TcpSocket(std::move(socket)),
        reactor_op(SystemError(), &perform, &complete),
        reactor_(boost::asio::use_service<Reactor>(get_executor().context())) {}

  // Runs `ready` once, after the next arrival or when the socket is closed. An arrival since the
  // last wait counts. `ready` must keep this object alive.
  void when_more_arrives(ByteStream::Ready ready) {
    assert(!ready_);
    ready_ = std::move(ready);
    ec_ = {};
    reactor_.start_op(Reactor::read_op, native_handle(), impl_.get_implementation().reactor_data_,
                      this, /*is_continuation=*/false, /*allow_speculative=*/true);
  }

 private:
  using Reactor = boost::asio::detail::reactor;

  // The reactor calls this only after an edge. This status makes it wait for the next one.
  static status perform(reactor_op* /*self*/) { return done_and_exhausted; }
  // `scheduler` is null if the io_context is being destroyed.
  static void complete(void* scheduler, boost::asio::detail::operation* self,
                       const SystemError& /*error*/, std::size_t /*bytes*/) {
    ByteStream::Ready ready = std::exchange(static_cast<EdgeWaitSocket*>(self)->ready_, nullptr);
    if (scheduler != nullptr) ready();
  }

  Reactor& reactor_;
  ByteStream::Ready ready_;
};

}  // namespace gantry::net
