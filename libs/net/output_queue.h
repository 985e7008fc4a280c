// SPDX-License-Identifier: Apache-2.0
// Private to libs/net: a connection's unsent output. Responses are appended to one string, and
// shared blocks are spliced in at given offsets.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/shared_bytes.h"
#include "net/byte_stream.h"

namespace gantry::net {

class OutputQueue {
 public:
  std::string& text() { return text_; }
  void append(SharedBytes block);

  // Writes once, and removes the bytes that the stream has accepted.
  ByteStream::Moved write_to(ByteStream& stream);
  // Discards all output and frees the memory.
  void reset();

  std::size_t pending() const { return text_.size() - text_sent_ + blocks_pending_; }
  std::size_t memory() const;

 private:
  struct Block {
    std::size_t at;  // offset in text_
    SharedBytes bytes;
    std::size_t sent = 0;
  };

  ByteStream::Moved write_with_blocks(ByteStream& stream) const;
  void forget(std::size_t bytes);
  void compact_text();

  std::string text_;
  std::size_t text_sent_ = 0;
  std::vector<Block> blocks_;
  std::size_t blocks_pending_ = 0, blocks_memory_ = 0;
};

}  // namespace gantry::net
