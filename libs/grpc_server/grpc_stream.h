// SPDX-License-Identifier: Apache-2.0
// One gRPC call, on the thread that runs its connection's HTTP/2.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "grpc_server/call_stream.h"
#include "grpc_server/grpc_frames.h"
#include "net/connection.h"

namespace gantry::grpc_server {

class Connection;
class RemoteStream;

class GrpcStream final : public CallStream, public std::enable_shared_from_this<GrpcStream> {
 public:
  GrpcStream(Connection& connection, std::int32_t id, std::shared_ptr<const Peer> peer)
      : connection_(&connection), id_(id), peer_(std::move(peer)) {}

  // Empty if the call has no such header. The method is ":path".
  std::string_view header(std::string_view name) const;
  std::shared_ptr<const Peer> peer() const override { return peer_; }
  bool is_open() const override {
    return connection_ != nullptr && peer_->is_connected && !is_finished_;
  }
  void write(std::string frames) override;
  void write_lazily(Encode encode) override;
  using CallStream::finish;
  void finish(GrpcStatus status, std::string_view why) override;

  // Lets the shard serve `request`, which happens at once if this thread is the shard. The requests
  // of a connection keep their order.
  void submit(std::unique_ptr<Request> request);
  // Finishes the call after the shard has served its earlier requests.
  void submit_finish();

  // The handler sets these; each may be empty. They are destroyed when the call ends.
  std::move_only_function<void(std::string_view message)> on_message;
  std::move_only_function<void()> on_last_message;  // the client will send no more
 private:
  friend class Connection;
  friend class Uplink;

  // Returns false if the headers are too large.
  bool add_header(std::string_view name, std::string_view value);
  void add_data(std::string_view bytes, std::size_t message_bytes_max);
  void deliver(std::string_view& frames, std::size_t message_bytes_max);
  std::size_t take_output(char* room, std::size_t size);
  bool has_output() const { return !output_.empty(); }
  std::size_t memory() const;
  void end();

  struct Header {
    std::uint16_t name_bytes, value_bytes;
  };
  Connection* connection_;  // null once it has ended
  const std::int32_t id_;
  const std::shared_ptr<const Peer> peer_;
  std::shared_ptr<RemoteStream>
      remote_;  // set once a request has gone to a shard on another thread
  std::size_t headers_ = 0;
  RecycledString header_text_;  // each header is a Header, then its name and its value
  std::string input_;           // an incomplete message
  std::string output_;
  std::size_t taken_ = 0;                // bytes of output_ that nghttp2 has taken
  std::size_t counted_ = 0;              // memory() as last counted by the connection
  std::size_t excess_header_bytes_ = 0;  // the size of the discarded headers
  int silent_sweeps_ = 0;                // sweeps since input or output made progress
  bool has_responded_ = false;
  bool is_deferred_ = false;  // nghttp2 has stopped asking for output
  bool is_finished_ = false;
  bool is_complete_ = false;
  bool is_counted_busy_ = false;  // the connection counts it as having pending input or output
  GrpcStatus status_ = GrpcStatus::kOk;
  std::string why_;
};

// For a method with one request. Further messages are ignored, and a call without any fails.
void on_only_request(const std::shared_ptr<GrpcStream>& stream, auto handle) {
  stream->on_last_message = [call = stream.get()] {
    call->finish(GrpcStatus::kInternal, "the call has no request");
  };
  stream->on_message = recycled_function(
      [call = stream.get(), handle = std::move(handle)](std::string_view request) {
        if (std::exchange(call->on_last_message, nullptr)) handle(request);
      });
}

}  // namespace gantry::grpc_server
