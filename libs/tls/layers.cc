// SPDX-License-Identifier: Apache-2.0
#include "tls/layers.h"

#include <memory>
#include <optional>
#include <utility>

#include "logging/log.h"
#include "tls/offloaded_handshake.h"
#include "tls/session.h"

namespace gantry::tls {
namespace {

constexpr Logger kLog("tls");

enum class Role : unsigned char { kClient, kServer, kServerOrPlain };

class TlsStream final : public net::ByteStream {
 public:
  TlsStream(runtime::Loop& loop, std::unique_ptr<ByteStream> inner, Context context, Role role)
      : loop_(loop), inner_(std::move(inner)), context_(std::move(context)), role_(role) {
    if (role == Role::kClient)
      session_ = std::make_unique<Session>(*context_.get(), Session::Side::kClient, *inner_);
  }

  Moved read(std::span<char> room) override {
    if (is_settled_) return session_ ? session_->read(room) : inner_->read(room);
    if (handshake_) {
      const std::string_view failure = handshake_->advance(room);
      session_ = handshake_->take_session();
      if (!session_) return {.failure = failure};
      handshake_.reset();
      settle();
      return session_->read(room);
    }
    const Moved moved = session_ ? session_->read(room) : read_first(room);
    if (session_ ? session_->is_established() : moved.bytes > 0) settle();
    return moved;
  }
  Moved write(std::span<const std::string_view> pieces) override {
    if (!is_settled_) return {};
    return session_ ? session_->write(pieces) : inner_->write(pieces);
  }
  void when_readable(Ready ready) override {
    if (handshake_) return handshake_->when_ready(std::move(ready));
    session_ ? session_->when_readable(loop_, std::move(ready))
             : inner_->when_readable(std::move(ready));
  }
  void when_writable(Ready ready) override {
    if (is_settled_ || is_closed_) return inner_->when_writable(std::move(ready));
    writer_ = std::move(ready);
  }
  void close() override {
    is_closed_ = true;
    release_writer();
    if (handshake_) handshake_->cancel();
    if (session_) session_->close();
    inner_->close();
  }
  void abandon() override { inner_->abandon(); }

 private:
  Moved read_first(std::span<char> room) {
    const Moved moved = inner_->read(room);
    if (moved.bytes == 0) return moved;
    if (room.front() == kHandshakeByte) {
      const std::string_view hello(room.data(), moved.bytes);
      // Members of a broker set, which present certificates, must not wait behind clients.
      if (SSL_CTX_get_verify_mode(context_.get().get()) != SSL_VERIFY_NONE) {
        session_ = std::make_unique<Session>(*context_.get(), Session::Side::kServer, *inner_,
                                             std::string(hello));
        return session_->read(room);
      }
      handshake_.emplace(loop_, context_.get(), *inner_, hello);
      return {};
    }
    if (role_ == Role::kServerOrPlain) return moved;
    static RateLimit limit(1000);
    kLog.warn(limit, "a connection is refused: this port requires TLS");
    return {.failure = "the peer does not use TLS, which is required"};
  }
  void settle() {
    is_settled_ = true;
    release_writer();
  }
  void release_writer() {
    if (writer_) inner_->when_writable(std::exchange(writer_, nullptr));
  }

  runtime::Loop& loop_;
  const std::unique_ptr<ByteStream> inner_;
  const Context context_;
  const Role role_;
  std::unique_ptr<Session> session_;
  std::optional<OffloadedHandshake> handshake_;
  bool is_settled_ = false;  // the handshake is over, or there will be none
  bool is_closed_ = false;
  Ready writer_;  // waits for is_settled_
};

net::StreamLayer layer_of(Context context, Role role) {
  if (context.empty()) return {};
  return [context = std::move(context), role](runtime::Loop& loop,
                                              std::unique_ptr<net::ByteStream> inner) {
    return std::make_unique<TlsStream>(loop, std::move(inner), context, role);
  };
}

}  // namespace

net::StreamLayer server_layer(Context context, bool plain_too) {
  return layer_of(std::move(context), plain_too ? Role::kServerOrPlain : Role::kServer);
}

net::StreamLayer client_layer(Context context) {
  return layer_of(std::move(context), Role::kClient);
}

}  // namespace gantry::tls
