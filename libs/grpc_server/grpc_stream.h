// SPDX-License-Identifier: Apache-2.0
// One gRPC call, as the server sees it. It may be kept after it has ended; then nothing that is
// written has an effect. Shard only.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "grpc_server/grpc_frames.h"
#include "net/connection.h"

namespace gantry::grpc_server {

class Connection;

// The other end of a connection. Its streams share it.
struct Peer {
  net::HostPort address;
  bool is_connected = true;
};

class GrpcStream {
 public:
  GrpcStream(Connection& connection, std::int32_t id, std::shared_ptr<const Peer> peer)
      : connection_(&connection), id_(id), peer_(std::move(peer)) {}

  // Empty if the call has no such header. The method is ":path".
  std::string_view header(std::string_view name) const;
  const std::shared_ptr<const Peer>& peer() const { return peer_; }
  // Neither side has ended it.
  bool is_open() const { return connection_ != nullptr && peer_->is_connected && !is_finished_; }

  // `frames`: messages with their prefixes. The first call sends the headers, even without frames.
  void write(std::string frames);
  void finish(GrpcStatus status = GrpcStatus::kOk, std::string_view why = {});

  // The handler sets these; each may be empty.
  std::move_only_function<void(std::string_view message)> on_message;
  std::move_only_function<void()> on_last_message;  // the client will send no more
  // Runs once, at the end of a loop iteration. `complete`: the client's flow control let the whole
  // response out. Afterwards all three functions are destroyed, so they may own the stream.
  std::move_only_function<void(bool complete)> on_end;
  // Runs when the peer has read the whole response, which it proves by acknowledging a PING that
  // followed. It never runs if the peer cancels the call or the connection closes first.
  std::move_only_function<void()> on_arrived;

 private:
  friend class Connection;

  // False: the headers are too large.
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
  std::vector<Header> headers_;
  std::string header_text_;  // names and values, one after the other
  std::string input_;        // the beginning of a message
  std::string output_;
  std::size_t taken_ = 0;                // of output_
  std::size_t counted_ = 0;              // what the connection believes memory() to be
  std::size_t excess_header_bytes_ = 0;  // of headers that were not kept
  int silent_sweeps_ = 0;                // since its input or output has moved
  bool has_responded_ = false;
  bool is_finished_ = false;
  bool is_complete_ = false;
  GrpcStatus status_ = GrpcStatus::kOk;
  std::string why_;
};

// For a method with one request. Further messages are ignored, and a call without any fails.
void on_only_request(const std::shared_ptr<GrpcStream>& stream, auto handle) {
  stream->on_last_message = [stream] {
    stream->finish(GrpcStatus::kInternal, "the call has no request");
  };
  stream->on_message = [stream, handle = std::move(handle)](std::string_view request) {
    if (std::exchange(stream->on_last_message, nullptr)) handle(request);
  };
}

}  // namespace gantry::grpc_server
