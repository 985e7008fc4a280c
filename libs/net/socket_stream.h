// SPDX-License-Identifier: Apache-2.0
// Private to libs/net: the ByteStream of a plain TCP socket.
#pragma once

#include <memory>
#include <string>

#include "net/byte_stream.h"
#include "net/edge_wait.h"
#include "net/socket.h"
#include "runtime/shard.h"

namespace gantry::net {

class SocketStream final : public ByteStream {
 public:
  // `socket` must be non-blocking.
  explicit SocketStream(TcpSocket socket);

  Moved read(std::span<char> room) override;
  Moved write(std::span<const std::string_view> pieces) override;
  void when_readable(Ready ready) override;
  void when_writable(Ready ready) override { wait(TcpSocket::wait_write, std::move(ready)); }
  void close() override;
  void abandon() override;

 private:
  void wait(TcpSocket::wait_type what, Ready ready);
  Moved result(std::size_t bytes, const SystemError& error);

  EdgeWaitSocket socket_;
  bool is_drained_ = false;  // the last read has left neither bytes nor the end of the stream
  SystemError wait_error_;   // a failed wait, which a read or write would not report by itself
  std::string failure_;
};

// The stream of a new connection, with the layer if there is one.
std::unique_ptr<ByteStream> make_stream(runtime::Loop& loop, TcpSocket socket,
                                        const StreamLayer& layer);

// Gives a connected socket to `loop`, on whose thread this must run. Closes it on failure.
Result<TcpSocket> assign_socket(runtime::Shard& loop, const Tcp& protocol, int descriptor);

}  // namespace gantry::net
