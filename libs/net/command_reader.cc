// SPDX-License-Identifier: Apache-2.0
#include "net/command_reader.h"

#include <fmt/core.h>

#include <cstdint>
#include <optional>
#include <string>

#include "base/bytes.h"

namespace gantry::net {
namespace {

constexpr std::size_t kBothLengthsBytes = kFrameLengthBytes + 4;  // frame length + header length

// Checks each length as soon as it has arrived. `bytes` holds at least the frame length.
std::optional<std::string> wrong_length(std::span<const char> bytes) {
  const std::size_t size = frame_bytes(bytes.data());
  if (size > protocol::kFrameBytesMax) {
    return fmt::format("frame of {} bytes, at most {} are allowed", size, protocol::kFrameBytesMax);
  }
  if (size < kBothLengthsBytes) return fmt::format("frame of {} bytes has no header length", size);
  if (bytes.size() < kBothLengthsBytes) return std::nullopt;
  const std::size_t header = load_be<std::uint32_t>(bytes.data() + kFrameLengthBytes) & 0xFFFFFFU;
  if (header <= size - kBothLengthsBytes) return std::nullopt;
  return fmt::format("header of {} bytes in a frame of {} bytes", header, size);
}

class Decoder final : public FrameSource {
 public:
  Decoder(ByteStream& stream, CommandSink& sink, protocol::CommandView& view,
          RequestDecoder* custom)
      : stream_(stream), sink_(sink), view_(view), custom_(custom) {}

  std::size_t receive(std::span<char> room) override {
    const auto [got, failure] = stream_.read(room);
    if (!failure.empty()) sink_.on_ended(failure);
    if (got > 0) sink_.on_received(got);
    return got;
  }

  std::size_t consume(std::span<char> bytes) override {
    std::span<char> rest = bytes;
    while (rest.size() >= kFrameLengthBytes && sink_.takes_command()) {
      if (const auto why = wrong_length(rest)) {
        sink_.on_malformed(*why);
        break;
      }
      const std::size_t size = frame_bytes(rest.data());
      if (rest.size() < size) break;
      const auto decoded = decode(rest, size);
      decoded ? sink_.on_command(view_) : sink_.on_malformed(decoded.error().message);
      rest = rest.subspan(decoded.value_or(size));
    }
    return bytes.size() - rest.size();
  }

  bool reading() const override { return sink_.reading(); }
  bool is_open() const override { return sink_.is_open(); }

 private:
  Result<std::size_t> decode(std::span<char> frames, std::size_t first_bytes) {
    if (custom_ != nullptr) return custom_->decode(frames, first_bytes, view_);
    GANTRY_TRY(protocol::decode(frames.first(first_bytes).subspan(kFrameLengthBytes), view_));
    return first_bytes;
  }

  ByteStream& stream_;
  CommandSink& sink_;
  protocol::CommandView& view_;
  RequestDecoder* const custom_;
};

}  // namespace

void CommandReader::read(CommandSink& sink, ReadScratch scratch) {
  Decoder decoder(stream_, sink, scratch.view, decoder_.get());
  frames_.read(decoder, scratch.buffer, bytes_per_read_);
}

void CommandReader::again(CommandSink& sink, ReadScratch scratch) {
  Decoder decoder(stream_, sink, scratch.view, decoder_.get());
  frames_.again(decoder);
}

}  // namespace gantry::net
