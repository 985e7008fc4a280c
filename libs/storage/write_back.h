// SPDX-License-Identifier: Apache-2.0
// Writes new entries of consume queues to their files. Clients decide how many queues have some, so
// this is done a few queues at a time, and others are served in between. Log shard only.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>

#include "base/result.h"
#include "runtime/loop.h"
#include "storage/parts.h"

namespace gantry::storage {

class WriteBack {
 public:
  static constexpr std::size_t kQueuesPerIteration = 128;  // 10 ms if their files are new

  using Done = std::function<void(const Result<void>&)>;

  explicit WriteBack(Parts& parts) : parts_(parts) {}

  // Writes what there is now, unless a round is under way.
  void begin_round();
  // Also writes entries that arrive meanwhile. Calls `then` when little enough is left for one loop
  // iteration, or when writing fails. That may be at once. One at a time.
  void catch_up(Done then);
  void stop();

 private:
  void write_some();

  Parts& parts_;
  std::size_t left_ = 0;  // queues of this round
  Done then_;             // empty: nobody waits
  std::unique_ptr<runtime::Timer> next_;
};

}  // namespace gantry::storage
