// SPDX-License-Identifier: Apache-2.0
// Serves gRPC calls over the byte streams that it is given. nghttp2 does the framing, header
// compression and flow control. The responses of one loop iteration are sent in one write per
// connection. Lives on one thread.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "grpc_server/grpc_stream.h"
#include "net/buffer_budget.h"
#include "net/byte_stream.h"
#include "runtime/deferred_work_queue.h"
#include "runtime/iteration_budget.h"
#include "runtime/loop.h"

namespace gantry::grpc_server {

class Uplink;

struct GrpcServerOptions {
  std::size_t message_bytes_max = 4U << 20;
  std::uint32_t streams_max = 4096;  // per connection; clients wait for a free one
  // A connection that is idle for half of this time is pinged, and closed after all of it. A call
  // whose request or response stalls for half of it is reset. 0 disables both.
  std::chrono::milliseconds idle_max{std::chrono::seconds(120)};
  net::BufferBudget* buffers = nullptr;  // null means unlimited
};

class GrpcServer final : private runtime::IterationHook {
 public:
  // Runs when the headers of a call have arrived.
  using OnCall = std::function<void(const std::shared_ptr<GrpcStream>&)>;

  // `uplink` is null if `loop` is the shard.
  GrpcServer(runtime::Loop& loop, GrpcServerOptions options, OnCall on_call,
             Uplink* uplink = nullptr);
  // Flushes without blocking, and ends all calls. Must not be called from a call's callback.
  ~GrpcServer() override;

  void adopt(std::unique_ptr<net::ByteStream> stream, net::HostPort peer);
  // Sends GOAWAY: calls in flight continue, and clients start new ones elsewhere.
  void go_away();
  std::size_t connections() const { return connections_.size(); }

 private:
  friend class Connection;
  void touch(std::shared_ptr<Connection> connection);
  void on_iteration_end() override;

  runtime::Loop& loop_;
  runtime::IterationBudget iteration_budget_{std::chrono::milliseconds(2)};
  runtime::DeferredWorkQueue deferred_work_{loop_};
  const GrpcServerOptions options_;
  const OnCall on_call_;
  Uplink* const uplink_;
  std::vector<char> read_buffer_;  // shared by all connections
  // Ordered by arrival. An order by address would differ between runs of one simulated seed.
  std::map<std::uint64_t, std::shared_ptr<Connection>> connections_;
  std::uint64_t adopted_ = 0;
  std::vector<std::shared_ptr<Connection>> touched_;
  std::unique_ptr<runtime::Timer> sweep_timer_;
};

}  // namespace gantry::grpc_server
