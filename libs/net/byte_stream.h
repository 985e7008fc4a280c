// SPDX-License-Identifier: Apache-2.0
// The non-blocking, bidirectional byte stream of one connection. The interface lets a layer such as
// TLS sit between the socket and the framing. Belongs to one loop.
#pragma once

#include <cassert>
#include <cstddef>
#include <functional>
#include <memory>
#include <span>
#include <string_view>

#include "base/shared_bytes.h"

namespace gantry::runtime {
class Loop;
}

namespace gantry::net {

class ByteStream {
 public:
  struct Moved {
    std::size_t bytes = 0;       // 0 without a failure means that the call would block
    std::string_view failure{};  // why this direction has ended; valid until the next call
  };
  using Ready = std::move_only_function<void()>;

  virtual ~ByteStream() = default;

  virtual Moved read(std::span<char> room) = 0;
  virtual Moved write(std::span<const std::string_view> pieces) = 0;
  // Like write(), with an owner or null per piece. The stream may keep an owner to avoid a copy.
  virtual Moved write_shared(std::span<const std::string_view> pieces,
                             std::span<const SharedBytes* const> /*owners*/) {
    return write(pieces);
  }

  // A stream whose socket is on another thread can run `encode` there, and write its output. That
  // output must not exceed `bytes_max`, which must not exceed lazy_capacity().
  virtual std::size_t lazy_capacity() const { return 0; }
  virtual void write_lazily(std::size_t /*bytes_max*/, Encode /*encode*/) { assert(false); }
  // Runs `ready` once, never inline, when a read or write may make progress or fail. That includes
  // bytes that a layer has already buffered, which the socket would not signal. `ready` must keep
  // the stream alive; it also runs when the stream is closed.
  virtual void when_readable(Ready ready) = 0;
  virtual void when_writable(Ready ready) = 0;

  virtual void close() = 0;
  // Makes close() discard the output that the peer has not received yet.
  virtual void abandon() = 0;
};

// Wraps the stream of a new connection in a layer. It runs on the stream's loop, so with
// SocketThreads several threads may call it at once.
using StreamLayer =
    std::function<std::unique_ptr<ByteStream>(runtime::Loop&, std::unique_ptr<ByteStream>)>;

}  // namespace gantry::net
