// SPDX-License-Identifier: Apache-2.0
// Threads that take work off a shard. They read and write its sockets, decode and prepare requests,
// encode responses, and run short jobs. The threads and the shard exchange batches, with one
// wake-up for each.
#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "runtime/work_pool.h"

namespace gantry::runtime {
class Shard;
}

namespace gantry::net {

class SocketLane;

class SocketThreads final : public runtime::WorkPool {
 public:
  // Construct it before the shard runs, or on the shard.
  SocketThreads(runtime::Shard& shard, std::size_t count);
  // Destroy it on the shard or after its loop has ended, and after the servers that use it.
  ~SocketThreads();
  SocketThreads(const SocketThreads&) = delete;
  SocketThreads& operator=(const SocketThreads&) = delete;

  // Shard only. The thread that has the fewest sockets.
  SocketLane& next();

  // A server can also keep whole connections on the threads, which are numbered from 0.
  std::size_t size() const { return lanes_.size(); }
  runtime::Shard& loop(std::size_t thread);
  // These run `task` on the thread, after the tasks that were posted earlier. call() waits for it.
  void post(std::size_t thread, runtime::Loop::Task task);
  void call(std::size_t thread, runtime::Loop::Task task);

  void run(runtime::Loop::Task work, runtime::Loop::Task done) override;

 private:
  std::vector<std::unique_ptr<SocketLane>> lanes_;
  std::size_t jobs_ = 0;  // counts the calls of run()
};

}  // namespace gantry::net
