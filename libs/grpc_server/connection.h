// SPDX-License-Identifier: Apache-2.0
// Private to libs/grpc_server: one HTTP/2 connection and its streams. Bytes are written, and the
// ends of streams are announced, only at the end of a loop iteration, so handlers may do anything
// at any time.
#pragma once

#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "grpc_server/grpc_server.h"

struct nghttp2_session;

namespace gantry::grpc_server {

struct Link;

class Connection final : private net::BufferHolder,
                         public std::enable_shared_from_this<Connection> {
 public:
  static constexpr int kIdleSweeps = 12;  // sweeps per GrpcServerOptions::idle_max

  Connection(GrpcServer& server, std::unique_ptr<net::ByteStream> bytes, net::HostPort peer);
  ~Connection() override;

  // For the server.
  std::uint64_t serial = 0;
  void start();
  bool end_iteration();  // false if closed; it then never uses the server again
  void sweep();
  void go_away();
  void close(std::string_view why);

  // For its streams.
  void on_output(GrpcStream& stream);
  Uplink* uplink() const { return server_.uplink_; }

 private:
  friend class Uplink;
  struct Callbacks;  // for nghttp2

  bool is_open() const { return peer_->is_connected; }
  void touch();
  void read_when_ready();
  void on_readable();
  void read();
  void take(std::string_view bytes);
  void write();
  bool fill_output();
  void send_trailers(const GrpcStream& stream);
  void retire(std::shared_ptr<GrpcStream> stream);
  void await_arrival(GrpcStream& stream);
  void ping_for_arrivals();
  void on_ping_ack(std::uint64_t number);

  void count(GrpcStream& stream);
  std::size_t memory() const;
  // False if all calls merely wait for their handlers. Such a connection is not stuck.
  bool has_work() const { return waits_to_write_ || busy_streams_ > 0; }
  void note_memory();
  Stuck stuck(Time now) const override;
  void shrink() override;
  void drop() override;

  GrpcServer& server_;
  const std::unique_ptr<net::ByteStream> bytes_;
  const std::shared_ptr<Peer> peer_;
  nghttp2_session* session_ = nullptr;
  std::unordered_map<std::int32_t, std::shared_ptr<GrpcStream>, std::hash<std::int32_t>,
                     std::equal_to<>,
                     RecyclingAllocator<std::pair<const std::int32_t, std::shared_ptr<GrpcStream>>>>
      streams_;
  GrpcStream* newest_ = nullptr;  // saves a lookup for each header; null once that stream has ended
  std::vector<std::shared_ptr<GrpcStream>> ended_;  // in this loop iteration
  // Responses that precede the PING in flight, and those that need the next one; by stream id.
  std::unordered_map<std::int32_t, std::move_only_function<void()>> before_ping_, after_ping_;
  std::uint64_t pings_sent_ = 0, pings_acknowledged_ = 0;  // they differ by at most 1
  std::size_t stream_bytes_ = 0;
  std::size_t busy_streams_ = 0;  // streams with an incomplete request or an unsent response
  std::shared_ptr<Link> link_;    // set if the shard is another thread
  std::string unread_;            // input left for the next loop iteration
  std::size_t unread_from_ = 0;   // the bytes before it have been handled
  std::string output_;            // frames not yet written to the socket
  Time moved_{};                  // when a request or response last made progress
  int silent_sweeps_ = 0;
  bool is_touched_ = false;
  bool has_read_ = false, has_said_go_away_ = false;
  bool waits_to_write_ = false;
};

}  // namespace gantry::grpc_server
