// SPDX-License-Identifier: Apache-2.0
// Serves gRPC with one GrpcServer on each socket thread. Their requests are served on the shard,
// with the same time slices and memory budget as without threads. Shard only, except for adopt().
#pragma once

#include <memory>
#include <vector>

#include "base/lifetime.h"
#include "grpc_server/grpc_server.h"
#include "grpc_server/link.h"
#include "net/socket_threads.h"

namespace gantry::grpc_server {

class ThreadedServer final : private runtime::IterationHook {
 public:
  // Each thread gets its own result of `make_on_call`.
  ThreadedServer(runtime::Loop& shard, net::SocketThreads& threads, GrpcServerOptions options,
                 const std::function<GrpcServer::OnCall()>& make_on_call);
  // Flushes without blocking, and ends all calls.
  ~ThreadedServer() override;

  // Runs on the socket thread with the index `thread`, to which `stream` belongs.
  void adopt(std::size_t thread, std::unique_ptr<net::ByteStream> stream, net::HostPort peer);
  void go_away();
  // Whether the threads have submitted requests that the shard has not served yet.
  bool has_backlog() const { return unhandled_reports_ > 0; }
  std::size_t connections() const { return connections_; }

 private:
  friend class RemoteStream;
  friend class Uplink;
  friend struct Link;

  void send(Report report);  // any thread
  void receive();
  void handle_backlog(const std::shared_ptr<Link>& link);
  void handle(Event& event) const;
  Orders& orders_for(const Link& link);
  void note_memory(Link& link);
  void on_iteration_end() override;

  runtime::Loop& shard_;
  net::SocketThreads& threads_;
  net::BufferBudget* const buffers_;
  runtime::IterationBudget iteration_budget_{std::chrono::milliseconds(2)};
  runtime::DeferredWorkQueue deferred_work_{shard_};
  std::vector<std::unique_ptr<Uplink>> uplinks_;  // each element is used only by its thread
  std::vector<Orders> orders_;                    // by thread
  std::list<std::shared_ptr<Link>> deferred_;     // their backlogs exceeded their time slices
  bool is_closing_ = false;
  std::atomic<std::size_t> connections_ = 0, unhandled_reports_ = 0;
  std::mutex mutex_;  // guards inbox_
  std::list<Report> inbox_;
  Lifetime lifetime_;
};

}  // namespace gantry::grpc_server
