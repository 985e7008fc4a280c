// SPDX-License-Identifier: Apache-2.0
#include "net/socket_stream.h"

#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <boost/asio/buffer.hpp>
#include <boost/asio/error.hpp>
#include <cerrno>
#include <utility>
#include <vector>

#include "base/bytes.h"

namespace gantry::net {
namespace {

// With TCP_INQ, each read tells whether another would return bytes or the end of the stream. A
// short read alone does not prove that, because the end can arrive together with the last bytes.
bool is_drained_after(const msghdr& message) {
  const cmsghdr* const note = CMSG_FIRSTHDR(&message);
  return note != nullptr && note->cmsg_level == SOL_TCP && note->cmsg_type == TCP_CM_INQ &&
         load_raw<int>(reinterpret_cast<const char*>(CMSG_DATA(note))) == 0;
}

}  // namespace

SocketStream::SocketStream(TcpSocket socket) : socket_(std::move(socket)) {
  // If this fails, reads never count as draining, and every wait asks epoll.
  const int on = 1;
  ::setsockopt(socket_.native_handle(), SOL_TCP, TCP_INQ, &on, sizeof on);
}

ByteStream::Moved SocketStream::read(std::span<char> room) {
  is_drained_ = false;
  if (wait_error_) return result(0, wait_error_);
  if (room.empty()) return {};
  iovec piece{room.data(), room.size()};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> notes;
  msghdr message{};
  message.msg_iov = &piece;
  message.msg_iovlen = 1;
  message.msg_control = notes.data();
  message.msg_controllen = notes.size();
  const ssize_t got = ::recvmsg(socket_.native_handle(), &message, 0);
  if (got == 0) return result(0, boost::asio::error::eof);
  if (got < 0) {
    is_drained_ = errno == EAGAIN;
    return result(0, SystemError(errno, boost::asio::error::get_system_category()));
  }
  is_drained_ = is_drained_after(message);
  return {.bytes = static_cast<std::size_t>(got)};
}

void SocketStream::when_readable(Ready ready) {
  if (std::exchange(is_drained_, false)) return socket_.when_more_arrives(std::move(ready));
  wait(TcpSocket::wait_read, std::move(ready));
}

ByteStream::Moved SocketStream::write(std::span<const std::string_view> pieces) {
  if (wait_error_) return result(0, wait_error_);
  SystemError error;
  std::size_t taken = 0;
  if (pieces.size() == 1) {
    const std::string_view piece = pieces.front();
    taken = socket_.write_some(boost::asio::const_buffer(piece.data(), piece.size()), error);
  } else {
    std::vector<boost::asio::const_buffer> buffers;
    buffers.reserve(pieces.size());
    for (const std::string_view piece : pieces) buffers.emplace_back(piece.data(), piece.size());
    taken = socket_.write_some(buffers, error);
  }
  return result(taken, error);
}

ByteStream::Moved SocketStream::result(std::size_t bytes, const SystemError& error) {
  namespace asio_error = boost::asio::error;
  if (!error) return {.bytes = bytes};
  if (error == asio_error::would_block || error == asio_error::interrupted) return {};
  failure_ = error == asio_error::eof ? "closed by the peer" : error.message();
  return {.failure = failure_};
}

void SocketStream::wait(TcpSocket::wait_type what, Ready ready) {
  socket_.async_wait(what, [this, ready = std::move(ready)](const SystemError& error) mutable {
    if (error) wait_error_ = error;
    ready();
  });
}

void SocketStream::close() {
  SystemError ignored;
  socket_.shutdown(TcpSocket::shutdown_both, ignored);
  socket_.close(ignored);
}

void SocketStream::abandon() {
  SystemError ignored;
  socket_.set_option(boost::asio::socket_base::linger(true, 0), ignored);
}

std::unique_ptr<ByteStream> make_stream(runtime::Loop& loop, TcpSocket socket,
                                        const StreamLayer& layer) {
  auto stream = std::make_unique<SocketStream>(std::move(socket));
  if (layer) return layer(loop, std::move(stream));
  return stream;
}

Result<TcpSocket> assign_socket(runtime::Shard& loop, const Tcp& protocol, int descriptor) {
  TcpSocket socket(loop.io());
  SystemError error;
  socket.assign(protocol, descriptor, error);
  if (!error) socket.non_blocking(true, error);
  if (!error) return socket;
  if (!socket.is_open()) ::close(descriptor);
  return make_error(ErrorCode::kIo, error.message());
}

}  // namespace gantry::net
