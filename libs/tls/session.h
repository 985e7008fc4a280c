// SPDX-License-Identifier: Apache-2.0
// Private to libs/tls: one TLS connection over a ByteStream. No call waits: OpenSSL reads and
// writes through the stream, and what it could not finish goes on when the stream is ready again.
#pragma once

#include <openssl/ssl.h>

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "net/byte_stream.h"
#include "tls/openssl.h"

namespace gantry::tls {

class Session {
 public:
  using Moved = net::ByteStream::Moved;
  using Ready = net::ByteStream::Ready;
  enum class Side : unsigned char { kClient, kServer };

  // `stream` must outlive it. `begun`: what was read from it already.
  Session(SSL_CTX& context, Side side, net::ByteStream& stream, std::string begun = {});
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  bool is_established() const { return SSL_is_init_finished(ssl_.get()) != 0; }
  // Also carries out the handshake.
  Moved read(std::span<char> room);
  // Only when it is established. What it has not taken must be offered again, as the beginning of
  // what follows.
  Moved write(std::span<const std::string_view> pieces);
  void when_readable(runtime::Loop& loop, Ready ready);
  // Sends close_notify, if that is possible without blocking.
  void close();

  // A handshake can also be carried out in memory, on any thread, before read() is called. This
  // step takes what the peer has sent, and returns what to send to it, also after a failure.
  std::string handshake_step(std::string_view received);
  std::string_view failure() const { return failure_; }

 private:
  static BIO_METHOD* method();
  static int bio_read(BIO* bio, char* room, std::size_t size, std::size_t* got);
  static int bio_write(BIO* bio, const char* bytes, std::size_t size, std::size_t* taken);
  // Whether the last call has to go on later; else it has failed.
  bool goes_on();

  net::ByteStream& stream_;
  std::string begun_;
  std::string* answer_ = nullptr;  // during handshake_step(), which must not touch the stream
  std::string stream_failure_;
  std::string failure_;   // nothing moves any more
  bool has_more_ = true;  // read() has work, whatever the stream says
  bool read_waits_to_write_ = false;
  Owned<SSL, SSL_free> ssl_;
};

}  // namespace gantry::tls
