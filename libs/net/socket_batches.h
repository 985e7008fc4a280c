// SPDX-License-Identifier: Apache-2.0
// Private to libs/net: the messages between a shard and its socket thread, batched per iteration.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "base/shared_bytes.h"
#include "runtime/loop.h"

namespace gantry::net {

using StreamId = std::uint64_t;  // never reused

// The form in which the shard receives a socket's input.
enum class Delivers : std::uint8_t {
  kBytes,
  kCommands,  // packed remoting commands
};

// The result of one read with Delivers::kCommands, apart from the commands.
struct Decoding {
  std::size_t received = 0;   // bytes from the stream
  std::size_t held = 0;       // memory held for an incomplete frame
  bool is_malformed = false;  // the failure is a malformed frame
};

// A batch from the shard to the socket thread.
struct SocketOrders {
  enum class Kind : std::uint8_t {
    kRead,   // gets one Answer, when data arrives
    kWrite,  // writes the next bytes of the batch, or shared ones
    kRoom,   // gets one Answer, as soon as more bytes can be written
    kAbandon,
    kClose,
  };
  struct Order {
    StreamId stream = 0;
    Kind kind = Kind::kRead;
    std::size_t size = 0;          // for kWrite
    const char* shared = nullptr;  // points into one of `owners`
    bool is_lazy = false;  // the next of `encoders` produces the bytes, and `size` is their limit
  };

  std::vector<Order> orders;
  std::string bytes;
  std::vector<SharedBytes> owners;
  std::vector<Encode> encoders;
  std::vector<runtime::Loop::Task*>
      jobs;               // the shard keeps them until it learns that they have run
  std::size_t taken = 0;  // the weight of news that the shard has taken since its last batch

  void clear() {
    orders.clear();
    bytes.clear();
    owners.clear();
    encoders.clear();
    jobs.clear();
    taken = 0;
  }
};

// A batch from the socket thread to the shard.
struct SocketNews {
  struct Answer {
    StreamId stream = 0;
    SocketOrders::Kind to = SocketOrders::Kind::kRead;  // kRead or kRoom
    std::size_t size = 0;                               // bytes received; the next ones in `bytes`
    std::uint64_t written = 0;                          // total bytes written to the socket
    std::string failure;                                // why this direction has ended
    Decoding decoding{};
  };

  std::vector<Answer> answers;
  std::size_t finished_jobs = 0;
  std::string bytes;
  std::size_t weight = 0;  // memory that the shard has not counted: `bytes`, and growing frames

  void clear() {
    answers.clear();
    bytes.clear();
    finished_jobs = weight = 0;
  }
};

// A pool of consumed batches, so that their memory is reused. Thread-safe.
template <class Batch>
class SpareBatches {
 public:
  std::unique_ptr<Batch> take() {
    const std::lock_guard lock(mutex_);
    if (spare_.empty()) return std::make_unique<Batch>();
    std::unique_ptr<Batch> batch = std::move(spare_.back());
    spare_.pop_back();
    return batch;
  }

  void give(std::unique_ptr<Batch> batch) {
    if (batch->bytes.capacity() > kKeepBytesMax) return;
    batch->clear();
    const std::lock_guard lock(mutex_);
    if (spare_.size() < kSpareMax) spare_.push_back(std::move(batch));
  }

 private:
  static constexpr std::size_t kKeepBytesMax = 1U << 20;
  static constexpr std::size_t kSpareMax = 4;

  std::mutex mutex_;
  std::vector<std::unique_ptr<Batch>> spare_;
};

}  // namespace gantry::net
