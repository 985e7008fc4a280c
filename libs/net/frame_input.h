// SPDX-License-Identifier: Apache-2.0
// Private to libs/net: reads length-prefixed frames (a big-endian u32 that counts the rest). Each
// large read goes into a buffer that all connections of a thread share. Only an incomplete frame is
// kept per connection.
#pragma once

#include <cstddef>
#include <cstring>
#include <span>

#include "net/byte_buffer.h"

namespace gantry::net {

inline constexpr std::size_t kFrameLengthBytes = 4;

// Returns the frame's size, including its length field. `start` must have kFrameLengthBytes bytes.
std::size_t frame_bytes(const char* start);

// Supplies the bytes and consumes the complete frames.
class FrameSource {
 public:
  // Receives into `room`. Returns 0 if nothing is available or the connection has failed.
  virtual std::size_t receive(std::span<char> room) = 0;
  // Handles all complete frames at the front; returns how many bytes they had.
  virtual std::size_t consume(std::span<char> bytes) = 0;
  virtual bool reading() const = 0;  // open, and not paused
  virtual bool is_open() const = 0;

 protected:
  ~FrameSource() = default;
};

class FrameInput {
 public:
  // The buffer of a partial frame grows as bytes arrive, by at least `large_frame_step` at a time.
  explicit FrameInput(std::size_t large_frame_step) : large_frame_step_(large_frame_step) {}

  // Reads until nothing is left, the source stops reading, or `bytes_max` have been read.
  void read(FrameSource& source, std::span<char> shared, std::size_t bytes_max);
  // Offers the buffered frames to `source` again, after a pause.
  void again(FrameSource& source);
  void reset() { partial_.reset(); }
  std::size_t memory() const { return partial_.capacity(); }

 private:
  std::size_t partial_frame_bytes() const;
  std::size_t read_shared(FrameSource& source, std::span<char> shared);
  std::size_t read_large_frame(FrameSource& source);

  const std::size_t large_frame_step_;
  ByteBuffer partial_;  // the start of a frame; while paused also whole frames
};

}  // namespace gantry::net
