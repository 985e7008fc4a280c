// SPDX-License-Identifier: Apache-2.0
// Private to libs/grpc_server: the objects and messages that the shard's ThreadedServer shares with
// the Uplink of each socket thread. A thread sends Reports, and the shard sends Orders.
#pragma once

#include <atomic>
#include <list>
#include <mutex>
#include <optional>
#include <vector>

#include "grpc_server/grpc_stream.h"
#include "net/buffer_budget.h"

namespace gantry::grpc_server {

class ThreadedServer;
struct Link;
struct StreamOrder;

// Stands in on the shard for a GrpcStream of a socket thread.
class RemoteStream final : public CallStream, public std::enable_shared_from_this<RemoteStream> {
 public:
  RemoteStream(std::shared_ptr<Link> of, GrpcStream& stream)
      : link(std::move(of)), local(&stream) {}

  std::shared_ptr<const Peer> peer() const override;
  bool is_open() const override;
  void write(std::string frames) override;
  void write_lazily(Encode encode) override;
  void finish(GrpcStatus status, std::string_view why) override;

  const std::shared_ptr<Link> link;
  // Socket thread only.
  GrpcStream* local;  // null once the call has ended
  bool reports_end = true;
  // Shard only.
  bool has_written = false, is_closed = false;

 private:
  StreamOrder& new_order();
};

// A request, the arrival of a response or, if neither is set, the end of a call.
struct Event {
  std::shared_ptr<RemoteStream> stream{};
  std::unique_ptr<Request> request{};
  std::move_only_function<void()> on_arrived{};
  bool is_complete = false;  // the argument of CallStream::on_end
};

// The changes on one connection. The shard returns each Report after handling it.
struct Report {
  std::shared_ptr<Link> link;
  std::vector<Event> events;
  std::size_t handled = 0;      // the number of events that the shard has handled
  std::size_t memory = 0;       // the connection's memory on its thread
  std::size_t frame_bytes = 0;  // the frames that the thread has received since the last Report
  std::size_t weight = 0;       // the memory of the requests, plus the growth of `memory`
  bool is_closed = false;
};

// One connection. It counts toward the shard's BufferBudget.
struct Link final : net::BufferHolder, std::enable_shared_from_this<Link> {
  Link(ThreadedServer& owner, std::size_t thread_index, net::HostPort address)
      : server(owner), thread(thread_index), peer{std::move(address)} {}

  Stuck stuck(Time now) const override;
  void shrink() override {}  // the thread frees idle buffers before each Report
  void drop() override;

  ThreadedServer& server;  // valid while peer.is_connected
  const std::size_t thread;
  std::atomic<Time> stuck_since = Time::max();

  // Shard only.
  Peer peer;
  std::size_t memory = 0, unreported_frame_bytes = 0;
  std::list<Report> backlog;

  // Socket thread only.
  Connection* connection = nullptr;  // null once it is closed
  Report next;                       // its `link` is set only when it is sent
  std::size_t reported_memory = 0;
  std::size_t unreturned_reports = 0;
  bool is_paused = false;  // reading continues when a Report returns
};

// At most one write, and then the end of the call if `status` is set.
struct StreamOrder {
  std::shared_ptr<RemoteStream> stream;
  std::string frames{};
  Encode encode{};
  std::optional<GrpcStatus> status{};
  std::string why{};
  std::move_only_function<void()> on_arrived{};
  bool reports_end = true;
};

// Everything that one loop iteration of the shard has for one thread.
struct Orders {
  std::vector<StreamOrder> streams;
  std::vector<std::shared_ptr<Link>> dropped;
  std::list<Report> returned;
};

}  // namespace gantry::grpc_server
