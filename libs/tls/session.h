// SPDX-License-Identifier: Apache-2.0
// Private to libs/tls: one non-blocking TLS connection over a ByteStream. OpenSSL reads and writes
// through the stream, and an unfinished operation continues when the stream is ready again.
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

  // `stream` must outlive the session. `begun` has the bytes that were already read from it.
  Session(SSL_CTX& context, Side side, net::ByteStream& stream, std::string begun = {});
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  bool is_established() const { return SSL_is_init_finished(ssl_.get()) != 0; }
  // Also carries out the handshake.
  Moved read(std::span<char> room);
  // Call it only once the session is established. Bytes that it does not accept must come first in
  // the next call.
  Moved write(std::span<const std::string_view> pieces);
  void when_readable(runtime::Loop& loop, Ready ready);
  // Sends close_notify, if that is possible without blocking.
  void close();

  // Runs a handshake step in memory, on any thread, before read() is first called. Takes the bytes
  // from the peer, and returns the bytes to send to it, even after a failure.
  std::string handshake_step(std::string_view received);
  std::string_view failure() const { return failure_; }

 private:
  static BIO_METHOD* method();
  static int bio_read(BIO* bio, char* room, std::size_t size, std::size_t* got);
  static int bio_write(BIO* bio, const char* bytes, std::size_t size, std::size_t* taken);
  // Returns true if the last OpenSSL call must be retried later, and false if it has failed.
  bool goes_on();

  net::ByteStream& stream_;
  std::string begun_;
  std::string* answer_ = nullptr;  // during handshake_step(), which must not touch the stream
  std::string stream_failure_;
  std::string failure_;   // once set, no more data is transferred
  bool has_more_ = true;  // read() has work even if the stream is not readable
  bool read_waits_to_write_ = false;
  Owned<SSL, SSL_free> ssl_;
};

}  // namespace gantry::tls
