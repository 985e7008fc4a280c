// SPDX-License-Identifier: Apache-2.0
#include "http/client_socket.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <cerrno>

namespace gantry::http {
namespace {

ClientSocket::Moved after_call(ssize_t size) {
  if (size > 0) return static_cast<std::size_t>(size);
  if (size < 0 && (errno == EAGAIN || errno == EINTR)) return 0;
  return std::nullopt;
}

}  // namespace

ClientSocket::Moved ClientSocket::look_at_first_byte() {
  char first = 0;
  const Moved seen = after_call(::recv(socket_, &first, 1, MSG_PEEK));
  if (seen != 1U) return seen;
  const tls::Context context = std::exchange(offered_, {});
  if (first != tls::kHandshakeByte) return seen;
  ssl_.reset(SSL_new(context.get().get()), SSL_free);
  if (ssl_ == nullptr || SSL_set_fd(ssl_.get(), socket_) != 1) return std::nullopt;
  SSL_set_read_ahead(ssl_.get(), 0);
  SSL_clear_mode(ssl_.get(), SSL_MODE_AUTO_RETRY);  // one record per call, to be fair to others
  SSL_set_accept_state(ssl_.get());
  return seen;
}

ClientSocket::Moved ClientSocket::after_tls(int outcome, std::size_t bytes) const {
  if (outcome == 1) return bytes;
  const int error = SSL_get_error(ssl_.get(), outcome);
  if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE) return 0;
  return std::nullopt;
}

ClientSocket::Moved ClientSocket::read(std::span<char> room) {
  if (!offered_.empty()) {
    if (const Moved seen = look_at_first_byte(); seen != 1U) return seen;
  }
  if (!encrypted()) return after_call(::recv(socket_, room.data(), room.size(), 0));
  std::size_t got = 0;
  ERR_clear_error();
  const int outcome = SSL_read_ex(ssl_.get(), room.data(), room.size(), &got);
  return after_tls(outcome, got);
}

ClientSocket::Moved ClientSocket::write(std::string_view bytes) {
  if (!encrypted()) return after_call(::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL));
  std::size_t taken = 0;
  ERR_clear_error();
  const int outcome = SSL_write_ex(ssl_.get(), bytes.data(), bytes.size(), &taken);
  return after_tls(outcome, taken);
}

void ClientSocket::end_output() {
  if (encrypted()) SSL_shutdown(ssl_.get());
  ssl_.reset();
  ::shutdown(socket_, SHUT_WR);
}

bool ClientSocket::read_waits_to_write() const { return encrypted() && SSL_want_write(ssl_.get()); }

}  // namespace gantry::http
