// SPDX-License-Identifier: Apache-2.0
// Private to libs/net: the shard's handle to one socket thread. Shard only.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>

#include "base/lifetime.h"
#include "net/byte_stream.h"
#include "net/cross_thread_stream.h"
#include "net/socket.h"
#include "net/socket_batches.h"
#include "net/socket_worker.h"
#include "runtime/shard.h"

namespace gantry::net {

class SocketLane final : private runtime::IterationHook {
 public:
  SocketLane(runtime::Shard& shard, const std::string& name);
  ~SocketLane() override;  // ends the thread

  // `layer` is called on the thread.
  std::unique_ptr<CrossThreadStream> take(TcpSocket socket, const StreamLayer& layer,
                                          Delivers delivers,
                                          std::unique_ptr<RequestDecoder> decoder = nullptr);
  std::size_t streams() const { return streams_.size(); }
  runtime::Shard& thread() { return thread_; }
  // Implements WorkPool::run().
  void run(runtime::Loop::Task work, runtime::Loop::Task done);

  // For its streams.
  runtime::Loop& shard() { return shard_; }
  void order(const SocketOrders::Order& order);
  // Bytes without an owner are copied.
  void write(StreamId stream, std::string_view bytes, const SharedBytes* owner);
  void write_lazily(StreamId stream, std::size_t bytes_max, Encode encode);
  void forget(StreamId stream) { streams_.erase(stream); }

 private:
  void on_iteration_end() override { send_orders(); }
  void send_orders();
  void read_news(const SocketNews& news);
  SocketOrders& next_orders();

  runtime::Shard& shard_;
  Lifetime lifetime_;
  StreamId last_id_ = 0;
  std::unordered_map<StreamId, CrossThreadStream*> streams_;
  std::unique_ptr<SocketOrders> orders_;  // this loop iteration's batch, or null

  struct Job {
    runtime::Loop::Task work, done;
  };
  std::deque<Job> jobs_;  // the thread runs them in this order
  SpareBatches<SocketOrders> spare_orders_;
  SpareBatches<SocketNews> spare_news_;
  runtime::Shard thread_;
  SocketWorker worker_;  // on thread_ only
};

}  // namespace gantry::net
