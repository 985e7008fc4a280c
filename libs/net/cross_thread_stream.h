// SPDX-License-Identifier: Apache-2.0
// Private to libs/net: the stream of a socket that another thread reads and writes. It behaves like
// the socket: bytes come only when somebody waits for them, and it takes no more than a bounded
// amount that the peer has not. Shard only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "net/byte_stream.h"
#include "net/socket_batches.h"

namespace gantry::net {

class SocketLane;

class CrossThreadStream final : public ByteStream {
 public:
  CrossThreadStream(SocketLane& lane, StreamId id) : lane_(&lane), id_(id) {}
  ~CrossThreadStream() override { close(); }

  Moved read(std::span<char> room) override;
  Moved write(std::span<const std::string_view> pieces) override;
  Moved write_shared(std::span<const std::string_view> pieces,
                     std::span<const SharedBytes* const> owners) override;
  void when_readable(Ready ready) override;
  void when_writable(Ready ready) override;
  void close() override;
  void abandon() override;

  // Takes the place of read() with Delivers::kCommands. It is called by what when_readable() runs,
  // and the views are valid until that returns.
  struct Commands {
    std::string_view packed;
    Decoding decoding;
    std::string_view failure;
  };
  Commands take_commands();

  // For its lane. `arrived` is valid during the call.
  void on_answer(const SocketNews::Answer& answer, std::string_view arrived);

 private:
  void on_arrived(std::string_view bytes);

  SocketLane* lane_;  // null once closed
  const StreamId id_;

  std::string_view unread_;  // in the batch that has just come, or in kept_
  std::string kept_;
  Decoding decoding_;
  std::uint64_t handed_ = 0;   // to the thread
  std::uint64_t written_ = 0;  // to the socket, as far as is known here
  std::string read_failure_, write_failure_;
  Ready readable_, writable_;
};

}  // namespace gantry::net
