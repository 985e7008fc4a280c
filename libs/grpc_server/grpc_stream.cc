// SPDX-License-Identifier: Apache-2.0
#include "grpc_server/grpc_stream.h"

#include <fmt/core.h>

#include <utility>

#include "base/bytes.h"
#include "grpc_server/connection.h"
#include "grpc_server/uplink.h"

namespace gantry::grpc_server {
namespace {

constexpr std::size_t kHeaderBytesMax = 16U << 10;
constexpr std::size_t kHeadersMax = 128;
constexpr std::size_t kUsualHeaderBytes = 720;
constexpr std::size_t kFixedBytes = 1024;  // this object, plus nghttp2's state for a stream

}  // namespace

std::string_view GrpcStream::header(std::string_view name) const {
  const char* at = header_text_.data();
  for (std::size_t i = 0; i < headers_; ++i) {
    const auto [name_bytes, value_bytes] = load_raw<Header>(at);
    at += sizeof(Header);
    if (same_text({at, name_bytes}, name)) return {at + name_bytes, value_bytes};
    at += name_bytes + value_bytes;
  }
  return {};
}

[[gnu::flatten]] bool GrpcStream::add_header(std::string_view name, std::string_view value) {
  const std::size_t begin = header_text_.size();
  const std::size_t end = begin + sizeof(Header) + name.size() + value.size();
  if (end - (headers_ + 1) * sizeof(Header) > kHeaderBytesMax || headers_ == kHeadersMax)
    return false;
  if (headers_++ == 0) header_text_.reserve(kUsualHeaderBytes);
  header_text_.resize_and_overwrite(end, [&](char* data, std::size_t) {
    char* const at = store_raw(data + begin, Header{static_cast<std::uint16_t>(name.size()),
                                                    static_cast<std::uint16_t>(value.size())});
    value.copy(at + name.copy(at, name.size()), value.size());
    return end;
  });
  return true;
}

void GrpcStream::add_data(std::string_view bytes, std::size_t message_bytes_max) {
  if (!has_output()) silent_sweeps_ = 0;
  // Move the input out of the member, because a handler may make the connection free its memory.
  std::string kept = std::exchange(input_, {});
  if (!kept.empty()) bytes = kept.append(bytes);
  deliver(bytes, message_bytes_max);
  if (!is_open() || bytes.empty()) return;
  input_ = bytes.size() == kept.size() ? std::move(kept) : std::string(bytes);
}

void GrpcStream::deliver(std::string_view& frames, std::size_t message_bytes_max) {
  while (is_open() && frames.size() >= kPrefixBytes) {
    if (frames.front() != 0)
      return finish(GrpcStatus::kUnimplemented,
                    "the call is compressed; expected grpc-encoding identity");
    if (const auto size = load_be<std::uint32_t>(frames.data() + 1); size > message_bytes_max) {
      return finish(
          GrpcStatus::kResourceExhausted,
          fmt::format("the request has {} bytes; at most {} are allowed", size, message_bytes_max));
    }
    const auto message = take_frame(frames);
    if (!message) return;
    if (on_message) on_message(*message);
  }
}

void GrpcStream::write(std::string frames) {
  if (!is_open() || (frames.empty() && has_responded_)) return;
  if (output_.empty()) {
    output_ = std::move(frames);
    silent_sweeps_ = 0;
  } else {
    output_.erase(0, std::exchange(taken_, 0)).append(frames);
  }
  connection_->on_output(*this);
}

void GrpcStream::write_lazily(Encode encode) {
  std::string frames;
  encode(frames);
  write(std::move(frames));
}

void GrpcStream::submit(std::unique_ptr<Request> request) {
  if (!is_open()) return;
  if (connection_->uplink() != nullptr) return Uplink::submit(*this, std::move(request));
  request->serve(shared_from_this());
}

void GrpcStream::submit_finish() {
  struct Finish final : Request {
    void serve(const std::shared_ptr<CallStream>& stream) override { stream->finish(); }
    std::size_t memory() const override { return sizeof *this; }
  };
  submit(std::make_unique<Finish>());
}

void GrpcStream::finish(GrpcStatus status, std::string_view why) {
  if (!is_open()) return;
  is_finished_ = true;
  status_ = status;
  if (!why.empty()) why_ = percent_encoded(why);
  connection_->on_output(*this);
}

std::size_t GrpcStream::take_output(char* room, std::size_t size) {
  const std::size_t copied = output_.copy(room, size, taken_);
  taken_ += copied;
  silent_sweeps_ = 0;
  if (taken_ == output_.size()) {
    std::string().swap(output_);
    taken_ = 0;
  }
  return copied;
}

std::size_t GrpcStream::memory() const {
  return kFixedBytes + header_text_.capacity() + input_.capacity() + output_.capacity();
}

void GrpcStream::end() {
  on_message = nullptr;
  on_last_message = nullptr;
  if (auto ended = std::exchange(on_end, nullptr)) ended(is_complete_);
}

}  // namespace gantry::grpc_server
