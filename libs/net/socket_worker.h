// SPDX-License-Identifier: Apache-2.0
// Private to libs/net: carries out a shard's read and write orders on sockets, and reports the
// results. Lives on the socket thread.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "net/byte_stream.h"
#include "net/request_decoder.h"
#include "net/socket.h"
#include "net/socket_batches.h"
#include "protocol/command.h"
#include "runtime/shard.h"

namespace gantry::net {

class SocketWorker final : private runtime::IterationHook {
 public:
  // Called with a batch at the end of the loop iteration, or earlier if the batch is full.
  using Tell = std::function<void(std::unique_ptr<SocketNews>)>;

  SocketWorker(runtime::Shard& thread, SpareBatches<SocketNews>& spare, Tell tell);
  ~SocketWorker() override;

  // Adopts a non-blocking socket. A failure is reported like a failed read.
  void take(StreamId id, const Tcp& protocol, int descriptor, const StreamLayer& layer,
            Delivers delivers, std::unique_ptr<RequestDecoder> decoder);
  void follow(SocketOrders& batch);

 private:
  struct Socket;
  using SocketPtr = std::shared_ptr<Socket>;  // pending waits keep it alive

  void follow(const SocketPtr& socket, SocketOrders::Kind order);
  void encode(SocketOrders& batch);
  void read(const SocketPtr& socket);
  // These return whether they have queued an Answer for the shard.
  bool read_bytes(Socket& socket);
  bool read_commands(Socket& socket);

  void write(const SocketPtr& socket, std::span<const std::string_view> pieces);
  std::size_t offer(Socket& socket, std::span<const std::string_view> pieces);
  void offer_unsent(Socket& socket);
  void write_on(const SocketPtr& socket);
  void tell_room(Socket& socket);
  void answer(SocketNews::Answer answer, std::size_t grown = 0);
  void on_iteration_end() override;

  runtime::Shard& thread_;
  SpareBatches<SocketNews>& spare_;
  const Tell tell_;
  std::unordered_map<StreamId, SocketPtr> sockets_;
  std::unique_ptr<char[]> buffer_;
  protocol::CommandView view_;
  std::string encoded_;                   // the output of the current batch's encoders
  std::vector<std::string_view> pieces_;  // for the next write
  std::unique_ptr<SocketNews> news_;      // this loop iteration's batch
  std::size_t untaken_ = 0;               // the weight of news that the shard has not taken yet
  std::deque<SocketPtr> backpressured_;   // to be read when untaken_ falls
};

}  // namespace gantry::net
