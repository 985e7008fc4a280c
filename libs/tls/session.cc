// SPDX-License-Identifier: Apache-2.0
#include "tls/session.h"

#include <openssl/bio.h>
#include <openssl/err.h>

#include <algorithm>
#include <array>
#include <new>
#include <utility>

#include "logging/log.h"
#include "runtime/loop.h"

namespace gantry::tls {
namespace {

constexpr Logger kLog("tls");
constexpr std::size_t kRecordBytes = 16U << 10;  // the largest TLS record

// Returns up to one record's worth of `pieces`, after the first `skip` bytes. Small pieces are
// combined, so that each does not become its own record.
std::string_view next_record(std::span<const std::string_view> pieces, std::size_t skip) {
  while (!pieces.empty() && skip >= pieces.front().size()) {
    skip -= pieces.front().size();
    pieces = pieces.subspan(1);
  }
  if (pieces.empty()) return {};
  const std::string_view first = pieces.front().substr(skip, kRecordBytes);
  if (first.size() == kRecordBytes || pieces.size() == 1) return first;
  thread_local std::array<char, kRecordBytes> buffer;
  std::size_t size = 0;
  for (const std::string_view piece : pieces) {
    size += piece.substr(std::exchange(skip, 0)).copy(buffer.data() + size, buffer.size() - size);
    if (size == buffer.size()) break;
  }
  return {buffer.data(), size};
}

}  // namespace

Session::Session(SSL_CTX& context, Side side, net::ByteStream& stream, std::string begun)
    : stream_(stream), begun_(std::move(begun)), ssl_(SSL_new(&context)) {
  BIO* const bio = BIO_new(method());
  if (ssl_ == nullptr || bio == nullptr) throw std::bad_alloc();
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  SSL_set_bio(ssl_.get(), bio, bio);
  side == Side::kServer ? SSL_set_accept_state(ssl_.get()) : SSL_set_connect_state(ssl_.get());
}

BIO_METHOD* Session::method() {
  static BIO_METHOD* const made = [] {
    BIO_METHOD* const m = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "ByteStream");
    BIO_meth_set_read_ex(m, bio_read);
    BIO_meth_set_write_ex(m, bio_write);
    BIO_meth_set_ctrl(m, [](BIO*, int command, long, void*) -> long {
      return command == BIO_CTRL_FLUSH ? 1 : 0;
    });
    return m;
  }();
  return made;
}

int Session::bio_read(BIO* bio, char* room, std::size_t size, std::size_t* got) {
  Session& self = *static_cast<Session*>(BIO_get_data(bio));
  BIO_clear_retry_flags(bio);
  if (!self.begun_.empty()) {
    *got = self.begun_.copy(room, size);
    self.begun_.erase(0, *got);
    if (self.begun_.empty()) self.begun_.shrink_to_fit();
    return 1;
  }
  const Moved moved = self.answer_ != nullptr ? Moved{} : self.stream_.read({room, size});
  *got = moved.bytes;
  if (moved.bytes > 0) return 1;
  self.stream_failure_ = moved.failure;
  if (moved.failure.empty()) BIO_set_retry_read(bio);
  return 0;
}

int Session::bio_write(BIO* bio, const char* bytes, std::size_t size, std::size_t* taken) {
  Session& self = *static_cast<Session*>(BIO_get_data(bio));
  BIO_clear_retry_flags(bio);
  const std::string_view piece(bytes, size);
  if (self.answer_ != nullptr) {
    self.answer_->append(piece);
    *taken = size;
    return 1;
  }
  const Moved moved = self.stream_.write({&piece, 1});
  *taken = moved.bytes;
  if (moved.bytes > 0) return 1;
  self.stream_failure_ = moved.failure;
  if (moved.failure.empty()) BIO_set_retry_write(bio);
  return 0;
}

bool Session::goes_on() {
  const int error = SSL_get_error(ssl_.get(), 0);
  if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE) return true;
  if (error == SSL_ERROR_ZERO_RETURN) {
    failure_ = "closed by the peer";
  } else if (!stream_failure_.empty()) {
    failure_ = stream_failure_;
  } else {
    failure_ = "TLS: " + openssl_error("the peer aborted the connection");
    if (const long verdict = SSL_get_verify_result(ssl_.get());
        verdict != X509_V_OK && !is_established()) {
      failure_ += std::string(": ") + X509_verify_cert_error_string(verdict);
    }
    static RateLimit limit(1000);
    kLog.warn(limit, "a connection that was {} has failed: {}",
              SSL_is_server(ssl_.get()) != 0 ? "accepted" : "dialled", failure_);
  }
  return false;
}

std::string Session::handshake_step(std::string_view received) {
  std::string answer;
  begun_.append(received);
  answer_ = &answer;
  ERR_clear_error();
  if (SSL_do_handshake(ssl_.get()) != 1) goes_on();
  answer_ = nullptr;
  return answer;
}

Session::Moved Session::read(std::span<char> room) {
  std::size_t total = 0;
  has_more_ = false;
  while (failure_.empty() && total < room.size()) {
    std::size_t got = 0;
    ERR_clear_error();
    if (SSL_read_ex(ssl_.get(), room.data() + total, room.size() - total, &got) == 1) {
      total += got;
    } else if (goes_on()) {
      read_waits_to_write_ = SSL_want_write(ssl_.get());
      return {.bytes = total};
    }
  }
  // OpenSSL may have buffered bytes for which the stream will not signal readiness.
  has_more_ = true;
  if (total == 0) return {.failure = failure_};
  return {.bytes = total};
}

Session::Moved Session::write(std::span<const std::string_view> pieces) {
  std::size_t total = 0;
  while (failure_.empty()) {
    const std::string_view record = next_record(pieces, total);
    if (record.empty()) return {.bytes = total};
    std::size_t taken = 0;
    ERR_clear_error();
    if (SSL_write_ex(ssl_.get(), record.data(), record.size(), &taken) == 1) {
      total += taken;
    } else if (goes_on()) {
      return {.bytes = total};
    }
  }
  if (total == 0) return {.failure = failure_};
  return {.bytes = total};
}

void Session::when_readable(runtime::Loop& loop, Ready ready) {
  if (has_more_) return loop.post(std::move(ready));
  if (read_waits_to_write_) return stream_.when_writable(std::move(ready));
  stream_.when_readable(std::move(ready));
}

void Session::close() {
  if (!failure_.empty() || !is_established()) return;
  SSL_shutdown(ssl_.get());
  ERR_clear_error();
}

}  // namespace gantry::tls
