// SPDX-License-Identifier: Apache-2.0
// Private to libs/net: the connections of one server or client, and their shared state: the read
// buffer, the hook that writes at the end of a loop iteration, the timer that finds idle and
// stalled connections, and the deadlines of calls. Lives on one shard. Held by shared_ptr, because
// a callback may destroy the server while the set is working.
#pragma once

#include <chrono>
#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "logging/log.h"
#include "net/buffer_budget.h"
#include "net/byte_stream.h"
#include "net/command_input.h"
#include "net/connection.h"
#include "net/remoting_server.h"
#include "net/request_decoder.h"
#include "net/socket.h"
#include "protocol/command.h"
#include "runtime/deferred_work_queue.h"
#include "runtime/iteration_budget.h"
#include "runtime/shard.h"

namespace gantry::net {

class TcpConnection;

// How a connection reaches its socket.
struct Transport {
  std::unique_ptr<ByteStream> stream;
  std::unique_ptr<CommandInput> input;  // reads the stream
};

struct ConnectionLimits {
  std::chrono::milliseconds idle_max{0};          // 0 means no limit
  std::chrono::milliseconds output_stall_max{0};  // 0 means no limit
  std::size_t output_pause_bytes = 4U << 20;
  std::size_t output_max_bytes = 64U << 20;
  std::size_t connections_max = 100000;
  std::size_t read_buffer_bytes = 512U << 10;
  std::size_t descriptors_below = std::numeric_limits<std::size_t>::max();
  BufferBudget* buffers = nullptr;  // null means unlimited
  // For clients. If a call times out and the peer has sent nothing since the call, the connection
  // is closed, so that the next call resolves and dials again.
  bool close_when_silent = false;
  StreamLayer layer{};
  SocketThreads* threads = nullptr;  // if null, the shard does the socket I/O
  MakeDecoder make_decoder{};        // if empty, frames are only decoded
};

class ConnectionSet final : public runtime::IterationHook,
                            public std::enable_shared_from_this<ConnectionSet> {
 public:
  struct CallKey {
    ConnectionId connection;
    std::int32_t opaque;
  };
  using Time = std::chrono::steady_clock::time_point;
  using Deadlines = std::multimap<Time, CallKey>;

  ConnectionSet(runtime::Shard& shard, ConnectionHandler& handler, ConnectionLimits limits);
  ~ConnectionSet() override;

  // Takes ownership of a connected socket. Closes it and returns null if the set is full or shut
  // down, or the peer has already disconnected.
  TcpConnection* adopt(TcpSocket socket);
  TcpConnection* find(ConnectionId id) const;
  void close_all(std::string_view reason);
  // Closes all connections synchronously, and disables the set. Must be the owner's last call.
  void shut_down(std::string_view reason);

  // For TcpConnection.
  runtime::Shard& shard() const { return shard_; }
  runtime::IterationBudget& iteration_budget() { return iteration_budget_; }
  runtime::DeferredWorkQueue& deferred_work() { return deferred_work_; }
  ConnectionHandler& handler() const { return handler_; }
  const ConnectionLimits& limits() const { return limits_; }
  RemotingServerStats& stats() { return stats_; }
  // Limits the log lines that a peer can trigger at will.
  RateLimit& warn_rate() { return warn_rate_; }
  ReadScratch read_scratch();
  // Counts rounds of the sweep timer. A difference of n says that at least n-1 periods have passed.
  std::uint64_t tick() const { return tick_; }
  std::uint64_t idle_ticks() const { return idle_ticks_; }
  std::uint64_t stall_ticks() const { return stall_ticks_; }
  void mark_dirty(std::shared_ptr<TcpConnection> connection);
  void remove(ConnectionId id);
  Deadlines::iterator add_deadline(Time when, CallKey key);
  void remove_deadline(Deadlines::iterator deadline) { deadlines_.erase(deadline); }

  void on_iteration_end() override;

 private:
  bool has_place_for(TcpSocket& socket);
  Transport transport_of(TcpSocket socket, const HostPort& peer);
  void sweep();
  void arm_deadline_timer();
  void expire_calls();

  runtime::Shard& shard_;
  runtime::IterationBudget iteration_budget_{std::chrono::milliseconds(5)};
  runtime::DeferredWorkQueue deferred_work_{shard_};
  ConnectionHandler& handler_;
  const ConnectionLimits limits_;
  RemotingServerStats stats_;
  RateLimit warn_rate_{1000};
  bool shut_ = false;
  std::size_t files_short_at_ = 0;  // connections when the descriptor shortage was logged, or 0

  // An id is (process-wide counter << kSlotBits) | slot.
  std::vector<std::shared_ptr<TcpConnection>> slots_;
  std::vector<std::uint32_t> free_slots_;

  std::vector<std::shared_ptr<TcpConnection>> dirty_;
  std::vector<std::shared_ptr<TcpConnection>> flushing_;

  std::unique_ptr<char[]> read_buffer_;
  protocol::CommandView view_;

  std::uint64_t tick_ = 0;
  std::uint64_t idle_ticks_ = 0;  // 0 means no limit
  std::uint64_t stall_ticks_ = 0;
  std::unique_ptr<runtime::Timer> sweep_timer_;

  Deadlines deadlines_;
  Time deadline_armed_ = Time::max();
  std::unique_ptr<runtime::Timer> deadline_timer_;
};

}  // namespace gantry::net
