// SPDX-License-Identifier: Apache-2.0
#include "tls/offloaded_handshake.h"

#include <algorithm>
#include <cassert>
#include <utility>

namespace gantry::tls {

std::string_view OffloadedHandshake::advance(std::span<char> room) {
  if (is_computing_ || !received_.empty()) return {};
  if (!unsent_.empty()) {
    const std::string_view piece = unsent_;
    const auto [taken, failure] = stream_.write({&piece, 1});
    if (!failure.empty()) return failure;
    unsent_.erase(0, taken);
  }
  if (!session_->failure().empty()) return session_->failure();
  if (!unsent_.empty() || session_->is_established()) return {};
  // Small, because thousands of connections may be queued, each holding the bytes it has received.
  constexpr std::size_t kStepBytesMax = 4096;
  const auto [got, failure] = stream_.read(room.first(std::min(room.size(), kStepBytesMax)));
  received_.assign(room.data(), got);
  return failure;
}

std::unique_ptr<Session> OffloadedHandshake::take_session() {
  if (is_computing_ || !unsent_.empty() || !session_ || !session_->is_established()) return nullptr;
  return std::move(session_);
}

void OffloadedHandshake::compute() {
  if (is_cancelled_) return;
  if (!session_) session_ = std::make_unique<Session>(*context_, Session::Side::kServer, stream_);
  unsent_ = session_->handshake_step(std::exchange(received_, {}));
}

void OffloadedHandshake::when_ready(net::ByteStream::Ready ready) {
  assert(!is_computing_);
  if (!unsent_.empty()) return stream_.when_writable(std::move(ready));
  if (received_.empty()) return stream_.when_readable(std::move(ready));
  is_computing_ = true;
  loop_.offload([this] { compute(); },
                [this, ready = std::move(ready)]() mutable {
                  is_computing_ = false;
                  ready();
                });
}

}  // namespace gantry::tls
