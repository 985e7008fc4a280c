// SPDX-License-Identifier: Apache-2.0
// Runs work that would keep other requests waiting too long: on a thread beside the event loop, one
// task after the other.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>

#include "base/lifetime.h"
namespace gantry::runtime {
class Loop;
class TaskRunner;
}  // namespace gantry::runtime

namespace gantry::namesrv {

class LongWork {
 public:
  using Task = std::move_only_function<void()>;
  using Part = std::move_only_function<bool()>;  // true: call it again, in a later turn
  virtual ~LongWork() = default;
  // On the shard. Whether work that holds this many bytes may join the work that waits.
  virtual bool has_capacity_for(std::size_t bytes) const = 0;
  // On the shard. Runs `work` elsewhere and then `done` on the shard, in the order of the calls.
  // `bytes` is what they hold meanwhile; there must be room for them.
  // Both may be destroyed on the other thread.
  virtual void run(std::size_t bytes, Task work, Part done) = 0;
};

class BackgroundWork final : public LongWork {
 public:
  // Lives on `home`, which must outlive it. `bytes_max` limits what waits behind a task.
  BackgroundWork(runtime::Loop& home, std::size_t bytes_max);
  ~BackgroundWork() override;  // finishes what is under way; `done` of what is left never runs

  bool has_capacity_for(std::size_t bytes) const override;
  void run(std::size_t bytes, Task work, Part done) override;

 private:
  struct Piece {
    std::size_t bytes;
    Task work;
    Part done;
  };
  // Begins with the next only when the one before is done: one turn of the loop has one at most,
  // and only one result takes memory.
  void begin_next();
  void finish(Piece piece);

  runtime::Loop& home_;
  const std::size_t bytes_max_;
  std::deque<Piece> waiting_;
  std::size_t bytes_ = 0;  // of what waits and what is under way
  bool busy_ = false;
  Lifetime lifetime_;
  std::unique_ptr<runtime::TaskRunner> worker_;
};

}  // namespace gantry::namesrv
