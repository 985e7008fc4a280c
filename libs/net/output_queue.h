// SPDX-License-Identifier: Apache-2.0
// Private to libs/net: what a connection has yet to write. It is a text that answers are appended
// to, with shared blocks inserted at some places.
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

  // Makes one write, and forgets what the stream has taken.
  ByteStream::Moved write_to(ByteStream& stream);
  // Forgets everything and frees the memory.
  void reset();

  std::size_t pending() const { return text_.size() - text_sent_ + blocks_pending_; }
  std::size_t memory() const;

 private:
  struct Block {
    std::size_t at;  // in the text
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
